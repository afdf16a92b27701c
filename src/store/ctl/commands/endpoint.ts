import {
  AlarmType,
  method,
  type HashKVResponse,
  type StatusResponse,
} from '../../../proto/index.ts'
import { durationText } from '../../../base/index.ts'
import { CLUSTER, clusterEndpoints } from '../cluster-endpoints.ts'
import { command, commandGroup, type CtlCommand } from '../command.ts'
import { CtlError } from '../ctl-error.ts'
import {
  hashView,
  healthView,
  statusView,
  type CtlEndpointResponse,
  type EndpointHealth,
} from '../output/endpoint-view.ts'
import { int } from '../args/flags.ts'
import type { CommandContext } from '../command-context.ts'

const rangeMethod = method('etcdserverpb.KV', 'Range')
const alarmMethod = method('etcdserverpb.Maintenance', 'Alarm')
const statusMethod = method('etcdserverpb.Maintenance', 'Status')
const hashMethod = method('etcdserverpb.Maintenance', 'HashKV')

const healthCommand = command('health', {
  about: 'Checks the healthiness of endpoints specified in `--endpoints` flag',
  flags: CLUSTER,
  run: async ({ flags, ctl }) => {
    const endpoints = await clusterEndpoints(ctl, flags.cluster)
    const failures: CtlError[] = []
    const reports = await Promise.all(
      endpoints.map((endpoint) => checkHealth(ctl, endpoint, failures)),
    )
    const ill = reports.filter(({ error }) => error !== undefined)
    if (ctl.globals.writeOut === 'simple') {
      for (const { endpoint, error } of ill) {
        ctl.io.warn(`${endpoint} is unhealthy: failed to commit proposal: ${error}\n`)
      }
    }
    await ctl.show(healthView(reports))
    if (ill.length > 0) {
      throw new CtlError('failed', 'unhealthy cluster', { cause: new AggregateError(failures) })
    }
  },
})

/**
 * An endpoint is healthy if it answers a linearizable read and no alarm is active. The error of a
 * failed read is added to `failures`.
 */
async function checkHealth(
  ctl: CommandContext,
  endpoint: string,
  failures: CtlError[],
): Promise<EndpointHealth> {
  const { clock } = ctl.deps
  const begin = clock.now()
  const took = (): string => durationText(clock.now() - begin)
  try {
    await ctl.call(rangeMethod, { key: Buffer.from('health') }, { endpoint, kind: 'read' })
  } catch (error) {
    if (!(error instanceof CtlError)) throw error
    // A permission error still proves that the member serves requests.
    const denied = error.message === 'etcdserver: permission denied'
    if (!denied) {
      failures.push(error)
      return { endpoint, took: took(), error: error.message }
    }
  }
  const answered = { endpoint, took: took() }
  try {
    const { alarms } = await ctl.call(alarmMethod, {}, { endpoint, kind: 'read' })
    if (alarms.length === 0) return answered
    const names = alarms.map(({ alarm }) => `${alarmName(alarm)} `)
    return { ...answered, error: `Active Alarm(s): ${names.join('')}` }
  } catch {
    return { ...answered, error: 'Unable to fetch the alarm list' }
  }
}

function alarmName(type: number): string {
  if (type === AlarmType.NOSPACE) return 'NOSPACE'
  return type === AlarmType.CORRUPT ? 'CORRUPT' : 'UNKNOWN'
}

const statusCommand = command('status', {
  about: 'Prints out the status of endpoints specified in `--endpoints` flag',
  flags: CLUSTER,
  run: async ({ flags, ctl }) => {
    const endpoints = await clusterEndpoints(ctl, flags.cluster)
    const { answers, failed } = await askEach(ctl, endpoints, 'status', (endpoint) =>
      ctl.call(statusMethod, {}, { endpoint, kind: 'read' }),
    )
    await ctl.show(statusView(answers, ctl.globals.hex))
    if (failed !== undefined) throw new CtlError('failed', '', { cause: failed })
  },
})

const hashCommand = command('hashkv', {
  about: 'Prints the KV history hash for each endpoint in --endpoints',
  flags: { ...CLUSTER, rev: int('maximum revision to hash (default: latest revision)') },
  run: async ({ flags, ctl }) => {
    const request = { revision: flags.rev }
    const endpoints = await clusterEndpoints(ctl, flags.cluster)
    const { answers, failed } = await askEach(ctl, endpoints, 'hash', (endpoint) =>
      ctl.call(hashMethod, request, { endpoint, kind: 'read' }),
    )
    await ctl.show(hashView(answers, ctl.globals.hex))
    if (failed !== undefined) throw failed
  },
})

/** Queries the endpoints in turn and reports each failure on stderr. */
async function askEach<T extends HashKVResponse | StatusResponse>(
  ctl: CommandContext,
  endpoints: readonly string[],
  what: string,
  ask: (endpoint: string) => Promise<T>,
): Promise<{
  readonly answers: readonly CtlEndpointResponse<T>[]
  readonly failed: CtlError | undefined
}> {
  const answers: CtlEndpointResponse<T>[] = []
  let failed: CtlError | undefined
  for (const endpoint of endpoints) {
    try {
      answers.push({ endpoint, answer: await ask(endpoint) })
    } catch (error) {
      if (!(error instanceof CtlError)) throw error
      failed = error
      ctl.io.warn(`Failed to get the ${what} of endpoint ${endpoint} (${error.message})\n`)
    }
  }
  return { answers, failed }
}

/** `endpoint`: queries each member's health, status or hash. */
export const endpointCommand: CtlCommand = commandGroup(
  'endpoint',
  'Shows the health, status or hash of endpoints',
  [healthCommand, statusCommand, hashCommand],
  CLUSTER,
)
