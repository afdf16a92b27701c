/** The timeline's stylesheet, for wide and narrow screens in light and dark mode. */
export const STYLE = `
:root {
  color-scheme: light dark;
  --page: #fff; --text: #1f2328; --faint: #59636e; --line: #d1d9e0; --track: #f3f5f7;
  --leader: #0969da; --follower: #b6d5c2; --silent: #c8b6dd; --paused: #e5b53a; --down: #57606a;
  --problem: #cf222e; --process: #953800; --network: #6639ba;
  --machine: #1b7c83; --gap: #cf222e; --good: #1a7f37;
  --names: 9.5rem; --zoom: 1;
}
@media (prefers-color-scheme: dark) {
  :root {
    --page: #0d1117; --text: #e6edf3; --faint: #9198a1; --line: #3d444d; --track: #161b22;
    --leader: #388bfd; --follower: #2b5a3f; --silent: #5d4a78; --paused: #9e6a03; --down: #848d97;
    --problem: #f85149; --process: #db6d28; --network: #a371f7;
    --machine: #2b8f96; --gap: #f85149; --good: #3fb950;
  }
}
* { box-sizing: border-box }
body {
  margin: 0 auto; padding: 1rem; max-width: 100rem;
  background: var(--page); color: var(--text); font: 14px/1.45 system-ui, sans-serif;
}
h1 { font-size: 1.5rem; margin: 0 }
h2 { font-size: 1.1rem; margin: 1.5rem 0 .5rem }
h1.good { color: var(--good) }
h1.unsure { color: var(--process) }
h1.bad { color: var(--problem) }
a { color: inherit }
:focus-visible { outline: 3px solid var(--leader); outline-offset: 1px }
.facts { display: flex; flex-wrap: wrap; gap: .25rem 1.5rem; margin: .5rem 0; padding: 0 }
.facts div { display: flex; gap: .4rem }
.facts dt, .faint { color: var(--faint) }
.facts dd { margin: 0; font-weight: 600 }
pre { white-space: pre-wrap; overflow-wrap: anywhere; margin: .25rem 0; font-size: 12px }
.problems li { border-left: 4px solid var(--problem); padding-left: .75rem; margin: .5rem 0 }
.problems { list-style: none; padding: 0 }
fieldset { border: 0; padding: 0; margin: .75rem 0; display: flex; gap: 1rem }
legend { float: left; margin-right: 1rem; color: var(--faint) }
:root:has(#zoom4:checked) { --zoom: 4 }
:root:has(#zoom16:checked) { --zoom: 16 }
.scroll { overflow-x: auto; border: 1px solid var(--line); border-radius: 6px }
.lanes {
  position: relative; padding: .25rem 0;
  width: calc(var(--names) + (100% - var(--names)) * var(--zoom));
}
.lane { display: grid; grid-template-columns: var(--names) 1fr }
.lane > .name {
  position: sticky; left: 0; z-index: 3; padding: 5px .6rem 3px; background: var(--page);
  font-size: 12px; line-height: 18px; overflow-wrap: anywhere;
}
.track { position: relative; height: 22px; margin: 3px 0; background: var(--track) }
.axis .track { background: none; font-size: 11px; color: var(--faint) }
.axis .track span { position: absolute; padding-left: 3px; line-height: 22px }
.thin .track { height: 10px; margin: 9px 0 }
.thin .bar span { display: none }
.mark {
  position: absolute; width: 100%; border-top: 1px solid var(--line);
  font-size: 9px; line-height: 11px; color: var(--faint); text-align: right;
}
.tall .track { height: 56px }
.track svg { position: relative; display: block; width: 100%; height: 100% }
.bar {
  position: absolute; z-index: 1; top: 0; bottom: 0; min-width: 3px; overflow: hidden;
  container-type: inline-size; color: #fff; text-decoration: none; border-radius: 2px;
}
.bar span {
  display: block; padding: 0 4px; font-size: 11px; line-height: 22px;
  white-space: nowrap; overflow: hidden; text-overflow: ellipsis;
}
@container (max-width: 2.6rem) { .bar span { display: none } }
.leader { background: var(--leader) }
.follower, .ready { background: var(--follower) }
.follower span, .silent span { color: var(--text) }
.silent { background: var(--silent) }
.paused { background: var(--paused) }
.down { background: var(--down) }
.late { background: var(--paused) }
.gap { background: var(--gap) }
.process { background: var(--process) }
.network { background: var(--network) }
.machine { background: var(--machine) }
.problem { background: var(--problem) }
.bar.problem { min-width: 8px; margin-left: -8px }
.cut {
  position: absolute; z-index: 2; bottom: 0; height: 6px; min-width: 3px;
  border-top: 1px solid var(--page);
  background: repeating-linear-gradient(90deg, var(--network) 0 5px, var(--page) 5px 8px);
}
.over { position: absolute; inset: 0 0 0 var(--names); z-index: 0; pointer-events: none }
.over div { position: absolute; top: 0; bottom: 0 }
.over .gap { background: var(--gap); opacity: .13 }
.over .note { border-left: 1px dotted var(--faint) }
.over .problem { background: none; border-left: 2px solid var(--problem) }
.rate { fill: var(--good) }
.errors { fill: var(--problem) }
.median, .worst { fill: none; stroke: var(--leader); stroke-width: 1.5 }
.worst { stroke: var(--process) }
.median, .worst { vector-effect: non-scaling-stroke }
.key { display: flex; flex-wrap: wrap; gap: .25rem 1rem; font-size: 12px; margin: .5rem 0 }
.key i { display: inline-block; width: 1.1rem; height: .7rem; margin-right: .35rem }
.key .cut { position: static; height: 6px }
table { border-collapse: collapse; width: 100% }
td, th { text-align: left; padding: 3px .75rem 3px 0; border-top: 1px solid var(--line) }
td { vertical-align: top; overflow-wrap: anywhere }
td:first-child, td:nth-child(2) { white-space: nowrap; font-variant-numeric: tabular-nums }
th:first-child, th:nth-child(2) { width: 6rem }
td i { display: inline-block; width: .6rem; height: .6rem; min-width: 0; margin-right: .5rem }
td i.note { background: var(--line) }
:target { outline: 3px solid var(--paused); outline-offset: 1px }
@media (max-width: 40rem) {
  :root { --names: 0rem }
  .lane { display: block }
  .lane > .name { width: max-content; padding: 0 .4rem; background: none }
  .lanes { padding: .25rem 0 }
}
`
