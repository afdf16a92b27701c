import { ConfigMap } from '../../../src/kube/api/generated/core.ts'
import { ClusterRole, ClusterRoleBinding } from '../../../src/kube/api/generated/rbac.ts'
import { MASTERS } from '../../../src/kube/apiserver/authn/user.ts'
import { ApiCertificateAuthority } from '../../../src/kube/pki/api-certificate-authority.ts'
import { ApiClient } from '../../../src/kube/client/api-client.ts'
import { httpTransport } from '../../../src/kube/client/http/http-transport.ts'
import { KubeClient } from '../../../src/kube/client/kube-client.ts'
import { realClock } from '../../../src/os/index.ts'
import type { BenchTimes } from '../case.ts'
import type { Progress } from '../compare.ts'
import { closedLoop } from '../load/pace.ts'
import { cpuMs } from '../../harness/usage.ts'
import { Stack } from '../../harness/control-plane/stack.ts'

const BINDINGS = 1000
const IN_FLIGHT = 16
const FIRST_WARM_MS = 3000
const GETS_PER_CHANGE = 100
/** Each round alternates this often between the two users, so that drift affects both alike. */
const SLICES = 8
/** The share of a get's CPU that authorization may add. */
const ADDED_MAX = 0.1
const AT = { namespace: 'default', name: `map-${BINDINGS - 1}` }

const stop = new AbortController().signal

/** Each binding gives one role to one user and to the group `all`. Only the last allows the get. */
const CASES = [
  { name: 'one binding names the user', user: `user-${BINDINGS - 1}`, groups: [] },
  {
    name: `and one changes every ${GETS_PER_CHANGE} gets`,
    user: `user-${BINDINGS - 1}`,
    groups: [],
    isChanging: true,
  },
  { name: "all bindings name the user's group", user: 'member', groups: ['all'] },
]

/** The CPU of a get, in microseconds of all server processes. */
export interface AuthorizationCost {
  readonly name: string
  /** For a member of `system:masters`, whose requests skip RBAC. */
  readonly without: number
  readonly authorized: number
}

/** `npm run bench -- --authorization`: what RBAC adds to a get, with 1,000 ClusterRoleBindings. */
export async function measureAuthorization(
  times: BenchTimes,
  progress: Progress,
): Promise<readonly AuthorizationCost[]> {
  progress(`starting the control plane and creating ${BINDINGS} roles and bindings`)
  const stack = await Stack.start({ controllers: 'keelson' })
  try {
    const admin = await clientOf(stack, 'admin', [MASTERS])
    await createPolicy(admin)
    // The first gets run before the JIT compiler has finished, which would count against one user.
    await closedLoop(getOf(admin, undefined), IN_FLIGHT, { ms: FIRST_WARM_MS, stop })
    const costs: AuthorizationCost[] = []
    for (const { name, user, groups, isChanging } of CASES) {
      progress(name)
      const clients = [admin, await clientOf(stack, user, groups)]
      const gets = clients.map((client) => getOf(client, isChanging ? admin : undefined))
      const [without = 0, authorized = 0] = await cpuOfEach(stack, gets, times)
      costs.push({ name, without, authorized })
    }
    return costs
  } finally {
    await stack.stop()
  }
}

/** A line for each case, with its verdict. */
export function showAuthorization(costs: readonly AuthorizationCost[]): string {
  const lines = costs.map(({ name, without, authorized }) => {
    const added = authorized / without - 1
    const figures = `${without.toFixed(0)} µs without RBAC, ${authorized.toFixed(0)} µs with`
    const verdict = added <= ADDED_MAX ? 'met' : 'missed'
    return `${name.padEnd(36)} ${figures}: ${(added * 100).toFixed(1)} % more (${verdict})`
  })
  const head = `Server CPU per get with ${BINDINGS} bindings. Target: at most ${ADDED_MAX * 100} % more.`
  return [head, ...lines].join('\n')
}

async function clientOf(
  { place }: Stack,
  name: string,
  groups: readonly string[],
): Promise<KubeClient> {
  const authority = await ApiCertificateAuthority.open(place.keysDir)
  const keyPair = await authority.issue({ name, groups })
  const credentials = { get: async (): Promise<typeof keyPair> => keyPair }
  const url = `https://127.0.0.1:${place.port}`
  const transport = httpTransport({ url, ca: authority.cert, credentials })
  return new KubeClient(new ApiClient({ transport, clock: realClock, name: 'bench' }))
}

async function createPolicy(admin: KubeClient): Promise<void> {
  await admin.create(ConfigMap, { metadata: AT, data: { key: 'value' } })
  for (let at = 0; at < BINDINGS; at++) {
    const metadata = { name: `bench-${String(at).padStart(4, '0')}` }
    const rule = { verbs: ['get'], apiGroups: [''], resources: ['configmaps'] }
    const subjects = [
      { kind: 'User', name: `user-${at}` },
      { kind: 'Group', name: 'all' },
    ]
    const roleRef = { kind: 'ClusterRole', name: metadata.name }
    await Promise.all([
      admin.create(ClusterRole, { metadata, rules: [{ ...rule, resourceNames: [`map-${at}`] }] }),
      admin.create(ClusterRoleBinding, { metadata, roleRef, subjects }),
    ])
  }
}

/** With a `writer`, some gets are preceded by a change of a binding. */
function getOf(client: KubeClient, writer: KubeClient | undefined): () => Promise<void> {
  let count = 0
  return async () => {
    if (++count % GETS_PER_CHANGE === 0) {
      const subjects = [{ kind: 'User', name: `other-${count}` }]
      await writer?.patch(ClusterRoleBinding, { name: 'bench-0000' }, { subjects })
    }
    await client.get(ConfigMap, AT)
  }
}

async function cpuOfEach(
  stack: Stack,
  gets: readonly (() => Promise<void>)[],
  { rounds, warmMs, measureMs }: BenchTimes,
): Promise<readonly number[]> {
  const tallies = gets.map((get) => ({ get, calls: 0, cpuMs: 0 }))
  for (const get of gets) await closedLoop(get, IN_FLIGHT, { ms: warmMs, stop })
  for (let slice = 0; slice < rounds * SLICES; slice++) {
    for (const tally of slice % 2 === 0 ? tallies : tallies.toReversed()) {
      const before = cpuMs(stack.pids)
      const call = (): Promise<void> =>
        tally.get().then(() => {
          tally.calls++
        })
      await closedLoop(call, IN_FLIGHT, { ms: measureMs / SLICES, stop })
      tally.cpuMs += cpuMs(stack.pids) - before
    }
  }
  return tallies.map((tally) => (tally.cpuMs * 1000) / tally.calls)
}
