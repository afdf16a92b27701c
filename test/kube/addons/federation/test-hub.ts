import { generateKeyPairSync } from 'node:crypto'
import { aborted, SILENT_LOG } from '../../../../src/base/index.ts'
import { connect } from '../../../../src/client/index.ts'
import { federationControllers } from '../../../../src/kube/addons/federation/controllers.ts'
import {
  CREDENTIALS_TYPE,
  credentialsData,
  credentialsName,
} from '../../../../src/kube/addons/federation/credentials.ts'
import { FEDERATION_OBJECTS } from '../../../../src/kube/addons/federation/definitions.ts'
import { MemberCluster } from '../../../../src/kube/addons/federation/resources.ts'
import { Namespace, Secret } from '../../../../src/kube/api/generated/core.ts'
import { MASTERS } from '../../../../src/kube/apiserver/authn/user.ts'
import { createApiServer, inMemoryTransport } from '../../../../src/kube/apiserver/index.ts'
import { ApiClient } from '../../../../src/kube/client/api-client.ts'
import { withInformers } from '../../../../src/kube/client/cache/informers.ts'
import { KubeClient } from '../../../../src/kube/client/kube-client.ts'
import type { KubeTransport } from '../../../../src/kube/client/transport.ts'
import { localChannel } from '../../../../src/rpc/index.ts'
import { createWorld, type SimWorld } from '../../../../src/verify/sim/index.ts'
import { startMemoryMember } from '../../../harness/api/api.ts'
import { runEach } from '../../../harness/api/world.ts'

const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
const tokenKey = privateKey.export({ type: 'pkcs8', format: 'pem' })

/** An API server without controllers. The test writes what they would. */
interface Cluster {
  readonly client: KubeClient
  readonly transport: KubeTransport
}

/** A hub with the members `a`, `b` and `c`, on virtual time. */
export interface TestHub {
  readonly world: SimWorld
  readonly hub: KubeClient
  readonly member: (name: string) => KubeClient
  /** The members that answer none of the hub's requests. */
  readonly cut: Set<string>
  /** The hub's requests to members, as `a GET /path`. */
  readonly requests: string[]
  /** Starts the hub's controllers, and returns a function that stops them. */
  readonly start: () => () => void
}

/** Starts the API servers, and registers the members. The hub has the namespace `shop`. */
export async function startHub(): Promise<TestHub> {
  const world = createWorld(1)
  const { clock, random } = world
  const { client: hub } = await startApi(world)
  const members = new Map<string, Cluster>()
  for (const name of ['a', 'b', 'c']) members.set(name, await startApi(world))
  await world.settle(hub.create(Namespace, { metadata: { name: 'shop' } }))
  for (const { resource, object } of FEDERATION_OBJECTS) {
    await world.settle(hub.create(resource, object))
  }
  await world.runFor(1000)
  for (const name of members.keys()) {
    const data = credentialsData({ url: `https://${name}` }, 'token')
    const secret = { metadata: credentialsName(name), type: CREDENTIALS_TYPE, data }
    await world.settle(hub.create(Secret, secret))
    await world.settle(hub.create(MemberCluster, { metadata: { name } }))
  }
  const cut = new Set<string>()
  const requests: string[] = []
  const clusterOf = (name: string): Cluster => members.get(name) as Cluster
  const dial = ({ url }: { url: string }): KubeTransport => {
    const name = new URL(url).host
    return (request) => {
      requests.push(`${name} ${request.method} ${request.path}`)
      return cut.has(name) ? aborted(request.signal) : clusterOf(name).transport(request)
    }
  }
  const start = (): (() => void) => {
    const ending = new AbortController()
    const own = { client: hub, clock, random, log: SILENT_LOG, signal: ending.signal }
    runEach(withInformers(own), ...federationControllers(dial))
    return () => ending.abort()
  }
  return { world, hub, member: (name) => clusterOf(name).client, cut, requests, start }
}

async function startApi(world: SimWorld): Promise<Cluster> {
  const { clock, random } = world
  const around = { clock, random, log: SILENT_LOG }
  const { services } = await world.settle(startMemoryMember(clock, random))
  const openChannel = () => localChannel(services, true)
  const store = connect({ endpoints: ['127.0.0.1:1'], openChannel, ...around })
  const { api, main } = createApiServer({ client: store, tokenKey, ...around })
  const transport = inMemoryTransport(api, { name: 'admin', groups: [MASTERS] })
  const client = new KubeClient(new ApiClient({ transport, clock, name: 'test' }))
  await world.settle(main.registry.open())
  for (const name of ['kube-system', 'default']) {
    await world.settle(client.create(Namespace, { metadata: { name } }))
  }
  return { client, transport }
}
