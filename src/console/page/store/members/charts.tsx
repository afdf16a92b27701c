import type { VNode } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { useLoad } from '../../connection/follow.ts'
import { valueOf } from '../../connection/loadable.ts'
import { Card } from '../../kit/layout.tsx'
import { theme } from '../../shell/theme.ts'
import type { Line, Plot } from './plot.ts'
import { pointsOf, type Point, type Timeline } from './timeline.ts'

const COLORS = ['info', 'good', 'violet', 'warn', 'bad', 'muted', 'text']
const WRITES: readonly Line[] = [{ id: 'writes', label: 'New revisions', color: 'info' }]
const LEAST_SPAN_MS = 60_000
const NO_METRICS = 'No member’s /metrics can be read.'

/** The charts of the members' work since the view was opened. */
export function Charts({ timeline }: { readonly timeline: Timeline }): VNode {
  const { latest, writes, startTime } = timeline
  const lines = latest.members.map(({ id, name }, at) => {
    return { id, label: name || id, color: COLORS[at % COLORS.length] ?? 'info' }
  })
  const from = writes[0]?.time ?? startTime
  const shared = { from, to: Math.max(latest.time, from + LEAST_SPAN_MS), lines }
  const lack = (text: string): string => (timeline.rates.length === 0 ? 'Measuring…' : text)
  return (
    <div class="store-charts">
      <Chart
        {...shared}
        title="Writes per second"
        lines={WRITES}
        points={writes}
        lack="Measuring…"
      />
      <Chart
        {...shared}
        title="Requests per second"
        points={pointsOf(timeline, 'requestsPerSecond')}
        lack={lack(NO_METRICS)}
      />
      <Chart
        {...shared}
        title="Disk sync, 99th percentile in ms"
        points={pointsOf(timeline, 'syncMs')}
        lack={lack('No disk sync has been reported.')}
      />
      <Chart
        {...shared}
        title="Request latency, 99th percentile in ms"
        points={pointsOf(timeline, 'requestMs')}
        lack={lack('No request has been timed. An older etcd needs --metrics=extensive.')}
      />
    </div>
  )
}

function Chart(props: {
  title: string
  lines: readonly Line[]
  points: readonly Point[]
  from: number
  to: number
  /** Shown while there is no figure. */
  lack: string
}): VNode {
  const { title, lines, points, from, to, lack } = props
  const code = valueOf(useLoad(() => import('./plot.ts'), []))
  const parent = useRef<HTMLDivElement>(null)
  const plot = useRef<Plot>(null)
  useEffect(() => {
    if (code === undefined || parent.current === null) return undefined
    plot.current = code.createPlot(parent.current, lines)
    return plot.current.destroy
  }, [code, theme.value, JSON.stringify(lines)])
  useEffect(() => plot.current?.draw(points, from, to))
  const hasFigure = points.some(({ values }) => lines.some(({ id }) => values[id] !== undefined))
  return (
    <Card title={title}>
      <div class="store-chart" role="figure" aria-label={title}>
        <div ref={parent} />
        {!hasFigure && <p class="muted">{lack}</p>}
      </div>
    </Card>
  )
}
