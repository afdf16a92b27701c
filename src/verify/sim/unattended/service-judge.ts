import { TWO_STORES } from '../../../base/index.ts'
import { ClientError, connect, type Client } from '../../../client/index.ts'
import { judgeMembers } from '../../../store/health/quorum.ts'
import type { EndpointStatus } from '../../../store/health/store.ts'
import type { SimHost } from '../host.ts'
import { SimChannel } from '../network/rpc-channel.ts'
import { peerUrl, type SimMachine, type SimSite } from './sim-site.ts'

const CALL = { timeoutMs: 3_000 }

/** What a client sees at one machine. */
interface MachineView {
  readonly machine: SimMachine
  /** The machines whose probe it returns; none if it takes no write. */
  readonly sees: readonly string[]
  /** The peer URLs of its members. */
  readonly lists: readonly string[]
  readonly status: EndpointStatus
}

/** The verdict on a site, and whether it serves as one store. */
export interface ServiceVerdict {
  readonly violations: readonly string[]
  readonly servingCount: number
  readonly isReported: boolean
}

/**
 * Judges a site whose machines have all run, and reached each other, for some time. It writes a
 * probe through each machine, and takes two that do not return each other's for two stores.
 */
export async function judgeService(
  site: SimSite,
  host: SimHost,
  round: number,
): Promise<ServiceVerdict> {
  const views = await viewsOf(site, host, `probe/${round}/`)
  const serving = views.filter(({ sees }) => sees.length > 0)
  const reports = ({ status }: MachineView): boolean =>
    status.status?.errors.some((error) => error.startsWith(TWO_STORES)) === true
  const sideOf = (view: MachineView): readonly MachineView[] =>
    serving.filter(({ machine }) => view.sees.includes(machine.name))
  const calls = (from: MachineView, to: MachineView): boolean =>
    from.lists.includes(peerUrl(to.machine.name))
  const violations: string[] = []
  for (const view of serving) {
    const rival = serving.find(
      (other) => !sideOf(view).includes(other) && (calls(view, other) || calls(other, view)),
    )
    if (rival === undefined || reports(view)) continue
    const names = `${view.machine.process.name} and ${rival.machine.process.name}`
    violations.push(`${names} serve two stores, and the status of the first does not say so`)
  }
  for (const view of views) {
    const cluster = views.filter((other) => other === view || calls(view, other))
    for (const asked of [[view], cluster]) {
      const members = asked.map(({ status }) => ({ ...status, name: '', isLearner: false }))
      if (judgeMembers(members).some(({ level }) => level === 'failure')) continue
      if (asked.every((each) => sideOf(view).includes(each))) continue
      const names = asked.map(({ machine }) => machine.process.name).join()
      violations.push(`status exits with 0 for ${names}, which do not serve one store`)
    }
  }
  return { violations, servingCount: serving.length, isReported: views.some(reports) }
}

async function viewsOf(
  site: SimSite,
  host: SimHost,
  prefix: string,
): Promise<readonly MachineView[]> {
  const clients = site.machines.map((machine) => {
    const endpoint = site.endpoint(machine)
    const openChannel = (url: string) => new SimChannel(host, url)
    const { clock, random } = host
    return {
      machine,
      endpoint,
      client: connect({ endpoints: [endpoint], openChannel, clock, random }),
    }
  })
  const statusOf = ({ client, endpoint }: { client: Client; endpoint: string }) =>
    orUndefined(client.status(endpoint, CALL))
  const before = await Promise.all(clients.map(statusOf))
  const puts = await Promise.all(
    clients.map(({ client, machine }) => orUndefined(client.put(prefix + machine.name, '', CALL))),
  )
  return Promise.all(
    clients.map(async (each, at) => {
      const { client, endpoint, machine } = each
      const lists = machine.member?.members().flatMap(({ peerURLs }) => peerURLs) ?? []
      const keys = site.machines.map(async ({ name }) => {
        return puts[at] && (await orUndefined(client.get(prefix + name, CALL))) ? [name] : []
      })
      const sees = (await Promise.all(keys)).flat()
      // A member may end between two calls, so a verdict counts only if it has lasted.
      const after = await statusOf(each)
      const isSame = after?.raftTerm === before[at]?.raftTerm && before[at]?.errors.length === 0
      const status = isSame || after?.errors.length !== 0 ? after : undefined
      client.close()
      return { machine, sees, lists, status: { endpoint, ...(status && { status }) } }
    }),
  )
}

function orUndefined<Result>(call: PromiseLike<Result>): Promise<Result | undefined> {
  return Promise.resolve(call).catch((error: unknown) => {
    if (error instanceof ClientError) return undefined
    throw error
  })
}
