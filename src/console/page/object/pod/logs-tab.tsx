import type { VNode } from 'preact'
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { Pod } from '../../../../kube/api/generated/core.ts'
import { useFollow, type Source } from '../../connection/follow.ts'
import { valueOf } from '../../connection/loadable.ts'
import { open } from '../../connection/socket.ts'
import { Search } from '../../kit/controls.tsx'
import { plural } from '../../kit/format.ts'
import { Card } from '../../kit/layout.tsx'
import { Await, Empty } from '../../kit/states.tsx'
import { VirtualList } from '../../kit/virtual-list.tsx'
import { pathOf } from '../../kube/api.ts'
import { chosenContainer, ContainerPicker, containerStatus, IfReachable } from './containers.tsx'
import { LOG_LIMITS, LogBuffer, type LogLine } from './log-buffer.ts'

/** As in `styles/object.css`. */
const LINE_HEIGHT = 20
const REDRAW_MS = 100

type Lines = readonly LogLine[]

/** The log of one of a pod's containers. */
export function LogsTab({ pod }: { readonly pod: Pod }): VNode {
  const container = chosenContainer(pod)
  return (
    <IfReachable pod={pod}>
      <Log pod={pod} container={container} />
    </IfReachable>
  )
}

function Log({ pod, container }: { pod: Pod; container: string }): VNode {
  const [isPrevious, setPrevious] = useState(false)
  const [search, setSearch] = useState('')
  const query = {
    container,
    follow: !isPrevious,
    previous: isPrevious,
    tailLines: LOG_LIMITS.lines,
  }
  const path = pathOf(Pod, { ...pod.metadata, subresource: 'log' }, query)
  // A container that starts, or starts again, has a new log.
  const status = containerStatus(pod, container)
  const log = useFollow(logSource(path), [path, status?.containerID, !status?.state?.waiting])
  // The lines that stay on the screen while the user does not follow.
  const [held, setHeld] = useState<{ path: string; lines: Lines } | undefined>(undefined)
  const isFollowing = held?.path !== path
  const all = (isFollowing ? valueOf(log) : held.lines) ?? []
  const lines = useMemo(() => matching(all, search), [all, search])
  const hold = (): void => setHeld({ path, lines: all })
  const actions = (
    <>
      <Check
        label="Follow"
        isOn={isFollowing}
        onToggle={isFollowing ? hold : () => setHeld(undefined)}
      />
      <Check label="Previous run" isOn={isPrevious} onToggle={() => setPrevious(!isPrevious)} />
      <ContainerPicker pod={pod} />
      <Search label="Search the log" value={search} onInput={setSearch} />
    </>
  )
  const isCut = (all.at(-1)?.number ?? 0) >= LOG_LIMITS.lines || (all[0]?.number ?? 1) > 1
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

function logSource(path: string): Source<Lines> {
  return async (publish, signal) => {
    const buffer = new LogBuffer()
    let redraw: ReturnType<typeof setTimeout> | undefined
    const show = (): void => {
      redraw = undefined
      publish(buffer.lines())
    }
    const onText = (text: string): void => {
      buffer.add(text)
      redraw ??= setTimeout(show, REDRAW_MS)
    }
    await open('kube.stream', { path }, onText, signal).ended.finally(() => clearTimeout(redraw))
    show()
  }
}

function matching(lines: Lines, search: string): Lines {
  const wanted = search.toLowerCase()
  return wanted === '' ? lines : lines.filter(({ text }) => text.toLowerCase().includes(wanted))
}

function Check(props: { label: string; isOn: boolean; onToggle: () => void }): VNode {
  return (
    <label class="row">
      <input type="checkbox" checked={props.isOn} onChange={props.onToggle} />
      {props.label}
    </label>
  )
}

function LineList(props: { lines: Lines; isFollowing: boolean; onLeaveEnd: () => void }): VNode {
  const { lines, isFollowing, onLeaveEnd } = props
  const box = useRef<HTMLDivElement>(null)
  useLayoutEffect(() => {
    const scroller = box.current?.firstElementChild
    if (isFollowing && scroller) scroller.scrollTop = scroller.scrollHeight
  }, [lines, isFollowing])
  const onScroll = ({ target }: Event): void => {
    const { scrollHeight, scrollTop, clientHeight } = target as Element
    if (isFollowing && scrollHeight - scrollTop - clientHeight > 2 * LINE_HEIGHT) onLeaveEnd()
  }
  if (lines.length === 0) return <Empty title="No lines" />
  return (
    <div class="log" role="log" aria-live="off" ref={box} onScrollCapture={onScroll}>
      <VirtualList items={lines} rowHeight={LINE_HEIGHT}>
        {({ number, text }) => <pre key={number}>{text}</pre>}
      </VirtualList>
    </div>
  )
}
