import type { ComponentChildren, VNode } from 'preact'
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { valueOf, type Loadable } from '../../connection/loadable.ts'
import { Search } from '../../kit/controls.tsx'
import { plural } from '../../kit/format.ts'
import { Card } from '../../kit/layout.tsx'
import { isNarrow } from '../../kit/narrow.ts'
import { Await, Empty } from '../../kit/states.tsx'
import { VirtualList } from '../../kit/virtual-list.tsx'
import type { PodLogLine } from './pod-log-buffer.ts'

/** As in `styles/object.css`. */
const LINE_HEIGHT = 20
const COLOURS = 4
/** On a phone lines wrap, so all that are shown must be drawn. */
const NARROW_LINES = 300

type LogCardLines = readonly PodLogLine[]

interface LogCardProps {
  /** Another id is another log, which is followed from its end. */
  readonly id: string
  readonly log: Loadable<LogCardLines>
  /** Whether the log has earlier lines. */
  readonly isCut: boolean
  /** The controls that choose the log. */
  readonly children: ComponentChildren
}

/** A log that can be followed and searched. */
export function LogCard({ id, log, isCut, children }: LogCardProps): VNode {
  const [search, setSearch] = useState('')
  // The lines that stay on the screen while the user does not follow.
  const [held, setHeld] = useState<{ id: string; lines: LogCardLines } | undefined>(undefined)
  const isFollowing = held?.id !== id
  const all = (isFollowing ? valueOf(log) : held.lines) ?? []
  const lines = useMemo(() => matching(all, search), [all, search])
  const hold = (): void => setHeld({ id, lines: all })
  const actions = (
    <>
      <Check
        label="Follow"
        isOn={isFollowing}
        onToggle={isFollowing ? hold : () => setHeld(undefined)}
      />
      {children}
      <Search label="Search the log" value={search} onInput={setSearch} />
    </>
  )
  const total = `${isCut ? 'the last ' : ''}${plural(all.length, 'line')}`
  return (
    <Card
      fills
      title={search === '' ? `Log: ${total}` : `${lines.length} of ${total}`}
      actions={actions}
    >
      <Await data={log}>
        {() => <LineList lines={lines} isFollowing={isFollowing} onLeaveEnd={hold} />}
      </Await>
    </Card>
  )
}

function matching(lines: LogCardLines, search: string): LogCardLines {
  const wanted = search.toLowerCase()
  return wanted === ''
    ? lines
    : lines.filter(({ text, origin }) =>
        `${origin?.label ?? ''} ${text}`.toLowerCase().includes(wanted),
      )
}

export function Check(props: { label: string; isOn: boolean; onToggle: () => void }): VNode {
  return (
    <label class="row">
      <input type="checkbox" checked={props.isOn} onChange={props.onToggle} />
      {props.label}
    </label>
  )
}

function LineList(props: {
  lines: LogCardLines
  isFollowing: boolean
  onLeaveEnd: () => void
}): VNode {
  const { lines, isFollowing, onLeaveEnd } = props
  const box = useRef<HTMLDivElement>(null)
  useLayoutEffect(() => {
    const scroller = box.current?.firstElementChild
    if (isFollowing && scroller) scroller.scrollTop = scroller.scrollHeight
  }, [lines, isFollowing, isNarrow.value])
  const onScroll = ({ target }: Event): void => {
    const { scrollHeight, scrollTop, clientHeight } = target as Element
    if (isFollowing && scrollHeight - scrollTop - clientHeight > 2 * LINE_HEIGHT) onLeaveEnd()
  }
  if (lines.length === 0) return <Empty title="No lines" />
  return (
    <div class="log" role="log" aria-live="off" ref={box} onScrollCapture={onScroll}>
      {isNarrow.value ? (
        <div class="scroller">
          {lines.length > NARROW_LINES && <p class="banner muted">Search to see earlier lines.</p>}
          {lines.slice(-NARROW_LINES).map(drawLine)}
        </div>
      ) : (
        <VirtualList items={lines} rowHeight={LINE_HEIGHT}>
          {drawLine}
        </VirtualList>
      )}
    </div>
  )
}

function drawLine({ number, text, origin }: PodLogLine): VNode {
  return (
    <pre key={`${origin?.label} ${number}`}>
      {origin && <span class={`origin-${origin.index % COLOURS}`}>{origin.label} </span>}
      {text}
    </pre>
  )
}
