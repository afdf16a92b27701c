import { splitWords } from '../../../../src/store/ctl/args/words.ts'
import type { Tool } from './tools.ts'

/** One command of a transcript, with the comments before it. */
export interface Step {
  readonly comments: readonly string[]
  readonly line: string
  readonly stdin: readonly string[]
  /** As it was recorded. */
  readonly said: readonly string[]
}

/**
 * Reads a transcript. A line begins with what it is: `#` a comment, `$` a command, `<` what it
 * reads from stdin, `|` and `!` what it said on stdout and stderr; `exit N` ends it, where N is not
 * 0. `$ 3: watch a` is interrupted after three lines of stdout.
 */
export function readTranscript(text: string): Step[] {
  const steps: { comments: string[]; line: string; stdin: string[]; said: string[] }[] = []
  let comments: string[] = []
  for (const line of text.split('\n')) {
    if (line.startsWith('#')) comments.push(line)
    else if (line.startsWith('$ ')) {
      steps.push({ comments, line: line.slice(2), stdin: [], said: [] })
      comments = []
    } else if (line.startsWith('<')) steps.at(-1)?.stdin.push(line.slice(2))
    else if (line !== '') steps.at(-1)?.said.push(line)
  }
  return steps
}

/** A transcript as text. */
export function writeTranscript(steps: readonly Step[]): string {
  const blocks = steps.map(({ comments, line, stdin, said }) =>
    [...comments, `$ ${line}`, ...stdin.map((given) => `< ${given}`.trimEnd()), ...said].join('\n'),
  )
  return `${blocks.join('\n\n')}\n`
}

/**
 * Runs the commands one after another and answers them with what was said now. `{lease}`,
 * `{member}` and `{added}` (a member that has not started) stand for the last such id that was
 * said.
 */
export async function replay(steps: readonly Step[], tool: Tool): Promise<Step[]> {
  const known = new Map<string, string>()
  const done: Step[] = []
  for (const step of steps) {
    const [, linesMax, line = step.line] = /^(\d+): (.*)$/.exec(step.line) ?? []
    const filled = line.replaceAll(/\{(\w+)\}/g, (_, name: string) => known.get(name) ?? '')
    const { out, err, code } = await tool({
      args: splitWords(filled),
      stdin: step.stdin.map((given) => `${given}\n`).join(''),
      linesMax: linesMax === undefined ? undefined : Number(linesMax),
    })
    const [, lease] = /lease ([0-9a-f]{16}) granted/.exec(out) ?? []
    const [, member] = /^([0-9a-f]{13,16}), started/m.exec(out) ?? []
    if (lease !== undefined) known.set('lease', lease)
    if (member !== undefined) known.set('member', member)
    const [, added] = /^([0-9a-f]{13,16}), unstarted/m.exec(out) ?? []
    if (added !== undefined) known.set('added', added)
    const said = [...marked('|', out), ...marked('!', withoutLog(err))]
    const isFine = code === 0 || linesMax !== undefined
    done.push({ ...step, said: isFine ? said : [...said, `exit ${code}`] })
  }
  return done
}

function marked(mark: string, text: string): string[] {
  const lines = normal(text).split('\n')
  if (lines.at(-1) === '') lines.pop()
  return lines.map((line) => `${mark} ${line}`.trimEnd())
}

/** Without what etcdctl and ctl need not agree on: log lines, stty's, help, hints and warnings. */
function withoutLog(text: string): string {
  return text.replaceAll(/^(\{.*\}|(stty|Hint|Warning): .*)\n/gm, '').replace(/^Usage:\n[^]*/m, '')
}

/** What is another in each run is named instead. */
function normal(text: string): string {
  return (
    text
      .replaceAll(/\b[0-9a-f]{13,16}\b/g, 'ID')
      .replaceAll(/-?\b\d{13,20}\b/g, 'ID')
      .replaceAll(/127\.0\.0\.1:\d+/g, 'HOST')
      .replaceAll(/("raft_term":|"RaftTerm" : )\d+/g, '$1TERM')
      .replaceAll(/\b\d+(\.\d+)?(µs|ms|s)(?=[."]|$)/gm, 'TIME')
      .replaceAll(/etcdctl version: .*/g, 'etcdctl version: VERSION')
      .replaceAll('keelson ctl', 'etcdctl')
      .replaceAll(/(remaining\(|"ttl":|"TTL" : )\d+/g, '$1LEFT')
      .replaceAll('\0', '\\0')
      .replaceAll(/(Member|cluster) +ID/g, '$1 ID')
      // An id may be a digit or two shorter, and a table's first column with it.
      .replaceAll(/^([┌├└])─{14,18}(?=[┬┼┴])/gm, `$1${'─'.repeat(18)}`)
      .replaceAll(/^│ +ID {2,}│/gm, '│        ID        │')
      .replaceAll(/^│ +ID │/gm, '│ ID │')
      // Members are told by their ids, and those are drawn.
      .replaceAll(/(?<=CLUSTER=")[^"]+/g, (list) => list.split(',').toSorted().join())
      .replaceAll(/(^ID, .*\n){2,}/gm, (lines) => lines.split(/^/m).toSorted().join(''))
  )
}
