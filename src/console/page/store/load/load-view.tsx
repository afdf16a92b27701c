import type { ComponentChildren, VNode } from 'preact'
import type {
  ByteString,
  ConsoleClientLoad,
  ConsoleLoadRates,
  ConsoleStoreLoad,
} from '../../../protocol/index.ts'
import { useFollow } from '../../connection/follow.ts'
import { valueOf } from '../../connection/loadable.ts'
import { open } from '../../connection/socket.ts'
import { whileVisible } from '../../connection/while-visible.ts'
import { Chart } from '../../kit/chart.tsx'
import { Tabs } from '../../kit/controls.tsx'
import { countText, durationText } from '../../kit/format.ts'
import { Card, Heading } from '../../kit/layout.tsx'
import { PlainTable } from '../../kit/plain-table.tsx'
import { Await, Empty } from '../../kit/states.tsx'
import { linkTo, setParams, type ConsoleRouteParams } from '../../shell/router.ts'
import { keyText } from '../bytes.ts'
import { clientName, loadChartOf, RATE_COLUMNS, rateText, type NamedSeries } from './rows.ts'

/** By their seconds. */
const PERIODS = { '60': 'Last minute', '300': 'Last 5 minutes' }
const OTHER_KEYS = 'Other keys'

type TableRow = readonly ComponentChildren[]

/** The clients and the prefixes that cause the store's load. */
export function LoadView({ params }: { readonly params: ConsoleRouteParams }): VNode {
  const seconds = params['seconds'] === '300' ? '300' : '60'
  const data = useFollow<ConsoleStoreLoad | null>(
    whileVisible(
      (publish, stop) => open('store.load', { seconds: Number(seconds) }, publish, stop).ended,
    ),
    [seconds],
  )
  const latest = valueOf(data)
  const periods = (
    <Tabs tabs={PERIODS} current={seconds} onChoose={(chosen) => setParams({ seconds: chosen })} />
  )
  return (
    <>
      <Heading title="Load" actions={latest !== null && periods}>
        {latest ? summaryOf(latest) : undefined}
      </Heading>
      <Await data={data}>
        {(load) => (load === null ? <NotCounted /> : <Load load={load} params={params} />)}
      </Await>
    </>
  )
}

function summaryOf({ total, coveredMs }: ConsoleStoreLoad): string {
  return `${rateText(total.requests)} requests a second over the last ${durationText(coveredMs)}`
}

function NotCounted(): VNode {
  return <Empty title="This store does not count its load">It is an etcd.</Empty>
}

function Load({ load, params }: { load: ConsoleStoreLoad; params: ConsoleRouteParams }): VNode {
  const { clients, prefixes, missing } = load
  const chosen = clients.find((client) => clientName(client) === params['client']) ?? clients[0]
  const clientRows = clients.map((client): TableRow => {
    const name = clientName(client)
    const link = (
      <a href={linkTo('load', { ...params, client: name })} aria-current={client === chosen}>
        {name}
      </a>
    )
    return [link, ...cellsOf(client.rates)]
  })
  const prefixRows = prefixes.map(({ prefix, rates, keys }): TableRow =>
    prefix === ''
      ? [OTHER_KEYS, ...cellsOf(rates)]
      : [prefixLink(prefix), ...cellsOf(rates), countText(keys)],
  )
  return (
    <>
      {missing.map(({ name, problem }) => (
        <p key={name} class="banner warn" role="status">
          {`The load of member ${name} is missing: ${problem}`}
        </p>
      ))}
      <LoadCharts
        load={load}
        by="client"
        rows={clients.map((client) => ({ name: clientName(client), series: client.series }))}
      />
      <LoadTable
        title="Clients"
        columns={['Client', ...Object.keys(RATE_COLUMNS)]}
        rows={[...clientRows, ...restOf('Other clients', load.otherClients)]}
      />
      {chosen && <Connections client={chosen} />}
      <LoadCharts
        load={load}
        by="prefix"
        rows={prefixes.map(({ prefix, series }) => ({
          name: keyText(prefix) || OTHER_KEYS,
          series,
        }))}
      />
      <LoadTable
        title="Prefixes"
        columns={['Prefix', ...Object.keys(RATE_COLUMNS), 'Keys']}
        rows={[...prefixRows, ...restOf('Prefixes that you may not read', load.hiddenPrefixes)]}
      />
    </>
  )
}

function Connections({ client }: { client: ConsoleClientLoad }): VNode {
  return (
    <LoadTable
      title={`Connections of ${clientName(client)}`}
      columns={['From', 'Member', 'User agent', 'Prefix', ...Object.keys(RATE_COLUMNS)]}
      rows={client.connections.map(({ peer, member, agent, prefix, rates }) => [
        peer,
        member,
        agent || undefined,
        prefix === '' ? undefined : prefixLink(prefix),
        ...cellsOf(rates),
      ])}
    />
  )
}

function LoadTable(props: {
  title: string
  columns: readonly string[]
  rows: readonly TableRow[]
}): VNode {
  const { title, columns, rows } = props
  return (
    <Card title={title}>
      {rows.length === 0 ? (
        <p class="muted">None in this time.</p>
      ) : (
        <PlainTable label={title} columns={columns} rows={rows} />
      )}
    </Card>
  )
}

function LoadCharts(props: {
  load: ConsoleStoreLoad
  by: 'client' | 'prefix'
  rows: readonly NamedSeries[]
}): VNode {
  const { load, by, rows } = props
  const to = load.times.at(-1) ?? Date.now()
  const from = load.times.length > 1 ? (load.times[0] ?? to) : to - load.coveredMs
  const shared = { from, to, lack: 'No load has been counted yet.' }
  return (
    <div class="store-charts">
      <Chart
        {...shared}
        {...loadChartOf(rows, load.times, 'requests')}
        title={`Requests per second, by ${by}`}
      />
      <Chart
        {...shared}
        {...loadChartOf(rows, load.times, 'bytes')}
        title={`Bytes written and sent per second, by ${by}`}
      />
    </div>
  )
}

function prefixLink(prefix: ByteString): VNode {
  const text = keyText(prefix)
  return (
    <a class="mono" href={linkTo('keys', { prefix: text })}>
      {text}
    </a>
  )
}

function cellsOf(rates: ConsoleLoadRates): string[] {
  return Object.values(RATE_COLUMNS).map((textOf) => textOf(rates))
}

/** The row for what has no row of its own. Rounding can leave a cost without any request. */
function restOf(name: string, rates: ConsoleLoadRates): TableRow[] {
  const hasLoad = rates.requests + rates.events + rates.watchers > 0
  return hasLoad ? [[name, ...cellsOf(rates)]] : []
}
