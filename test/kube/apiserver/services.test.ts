import { test, type Test } from 'tap'
import type { Clock } from '../../../src/base/index.ts'
import { realClock } from '../../../src/os/index.ts'
import { CLAIM_REPAIRS } from '../../../src/kube/apiserver/allocation/repair-claims.ts'
import type { KubeComponentDeps } from '../../../src/kube/client/cache/informers.ts'
import { serviceCidrController } from '../../../src/kube/controllers/cluster/service-cidr.ts'
import { method, type JsonObject } from '../../../src/proto/index.ts'
import type { RpcChannel } from '../../../src/rpc/index.ts'
import { startUnloaded, type ApiCaller, type Reply } from '../../harness/api/api.ts'
import { httpClient } from '../../harness/api/http-client.ts'
import { runEach, worldOf } from '../../harness/api/world.ts'
import { until } from '../../harness/until.ts'

const SPACE = '/api/v1/namespaces/default/services'
const ADDRESSES = '/apis/networking.k8s.io/v1/ipaddresses'
const LEASES = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases'
const PORTS = [{ port: 80 }]

/** Makes and changes services, told by their specs. */
class Services {
  readonly api: ApiCaller
  /** What all is kept in. */
  readonly store: RpcChannel

  constructor(api: ApiCaller, store: RpcChannel) {
    this.api = api
    this.store = store
  }

  make(name: string, spec: JsonObject = {}, query = ''): Promise<Reply> {
    return this.api.call('POST', SPACE + query, {
      metadata: { name },
      spec: { ports: PORTS, ...spec },
    })
  }

  patch(name: string, spec: JsonObject): Promise<Reply> {
    return this.api.call('PATCH', `${SPACE}/${name}`, { spec }, 'application/merge-patch+json')
  }

  /** What is claimed now, by its name. */
  async claimed(path = ADDRESSES): Promise<readonly string[]> {
    const { items } = await this.api.call('GET', path)
    return (items as readonly JsonObject[]).map(
      ({ metadata }) => (metadata as { name: string }).name,
    )
  }
}

async function start(t: Test, ...ranges: readonly string[]): Promise<Services> {
  const [networks, nodePorts] = ranges
  const { caller, load, openStore } = await startUnloaded(t, { ranges: [networks, nodePorts] })
  await load()
  await caller.call('POST', '/api/v1/namespaces', { metadata: { name: 'default' } })
  await caller.call('POST', '/api/v1/namespaces', { metadata: { name: 'kube-system' } })
  return new Services(caller, openStore())
}

function specOf({ spec }: Reply): Readonly<Record<string, unknown>> {
  return (spec ?? {}) as JsonObject
}

void test('a Service keeps its cluster IP from creation until deletion', async (t) => {
  const services = await start(t)
  const made = await services.make('web')
  const { clusterIP } = specOf(made)
  t.match(clusterIP, /^10\.0\.0\.\d+$/)
  const plain = { internalTrafficPolicy: 'Cluster', sessionAffinity: 'None', type: 'ClusterIP' }
  t.match(specOf(made), {
    clusterIPs: [clusterIP],
    ipFamilies: ['IPv4'],
    ipFamilyPolicy: 'SingleStack',
    ...plain,
    ports: [{ port: 80, targetPort: 80, protocol: 'TCP' }],
  })
  const { managedFields } = made['metadata'] as JsonObject
  t.notMatch(JSON.stringify(managedFields), /clusterIP/, 'nobody who writes it has said that')
  t.match(await services.api.call('GET', `${ADDRESSES}/${String(clusterIP)}`), {
    metadata: { labels: { 'ipaddress.kubernetes.io/managed-by': 'ipallocator.k8s.io' } },
    spec: { parentRef: { resource: 'services', namespace: 'default', name: 'web' } },
  })

  const again = { metadata: { name: 'web' }, spec: { ports: PORTS } }
  const same = await services.api.call('PUT', `${SPACE}/web`, again)
  t.same(same, made, 'who does not repeat it writes nothing')
  const other = { metadata: { name: 'web' }, spec: { ports: [{ port: 81 }] } }
  t.match(await services.api.call('PUT', `${SPACE}/web`, other), { spec: { clusterIP } })
  // No service is ever given this one.
  t.match(await services.patch('web', { clusterIP: '10.0.0.255' }), {
    code: 422,
    message: /spec\.clusterIPs\[0\]: Invalid value: \["10\.0\.0\.255"\]: may not change once set/,
  })
  t.match(await services.make('web'), { code: 409, reason: 'AlreadyExists' })
  t.same(await services.claimed(), [clusterIP], 'a refused one leaves nothing')

  const gone = await services.api.call('DELETE', `${SPACE}/web`)
  t.match(gone, { kind: 'Service', spec: { clusterIP } }, 'who deletes it sees what it was')
  t.same(await services.claimed(), [])
})

void test('concurrently created Services get distinct cluster IPs until the range is full', async (t) => {
  const services = await start(t, '10.9.8.0/27')
  const names = Array.from({ length: 30 }, (_, at) => `s${at}`)
  const made = await Promise.all(names.map((name) => services.make(name)))
  const addresses = new Set(made.map((one) => specOf(one)['clusterIP']))
  t.equal(addresses.size, 30)
  t.match(await services.make('late'), {
    code: 500,
    reason: 'InternalError',
    message:
      'Internal error occurred: failed to allocate a serviceIP for Service "late": range is full',
  })
  await services.api.call('DELETE', `${SPACE}/s7`)
  t.match(await services.make('late'), { spec: { clusterIP: specOf(made[7] ?? {})['clusterIP'] } })
})

void test('a Service gets the cluster IP that it requests, or an error with the reason', async (t) => {
  const services = await start(t)
  t.match(await services.make('a', { clusterIP: '10.0.0.10' }), {
    spec: { clusterIP: '10.0.0.10' },
  })
  const field = 'spec.clusterIPs'
  const refused = async (address: string, why: string): Promise<void> => {
    const reason = 'FieldValueInvalid'
    const message = `Invalid value: ["${address}"]: failed to allocate IP ${address}: ${why}`
    t.match(await services.make('b', { clusterIP: address }), {
      code: 422,
      message: `Service "b" is invalid: ${field}: ${message}`,
      details: { name: 'b', kind: 'Service', causes: [{ reason, message, field }] },
    })
  }
  await refused('10.0.0.10', 'provided IP is already allocated')
  await refused('10.0.0.255', 'the provided network does not match the current range')
  await refused('10.1.0.1', 'the provided network does not match the current range')
  t.same(await services.claimed(), ['10.0.0.10'])
  const range = { metadata: { name: 'more' }, spec: { cidrs: ['10.1.0.0/24'] } }
  await services.api.call('POST', '/apis/networking.k8s.io/v1/servicecidrs', range)
  t.match(await services.make('b', { clusterIP: '10.1.0.1' }), { spec: { clusterIP: '10.1.0.1' } })

  const tried = await services.make('dry', {}, '?dryRun=All')
  t.match(specOf(tried)['clusterIP'], /^10\./)
  t.equal((await services.claimed()).length, 2, 'what is only tried takes nothing')
})

void test('headless and ExternalName Services are allocated no cluster IP', async (t) => {
  const services = await start(t)
  t.match(await services.make('headless', { clusterIP: 'None', selector: { a: 'b' } }), {
    spec: { clusterIP: 'None', clusterIPs: ['None'], ipFamilies: ['IPv4'] },
  })
  t.match(await services.make('bare', { clusterIP: 'None' }), {
    spec: { ipFamilies: ['IPv4', 'IPv6'], ipFamilyPolicy: 'RequireDualStack' },
  })
  const away = { type: 'ExternalName', externalName: 'example.org' }
  const named = await services.make('away', away)
  const unused = [
    'clusterIP',
    'clusterIPs',
    'ipFamilies',
    'ipFamilyPolicy',
    'internalTrafficPolicy',
  ]
  t.same(
    Object.keys(specOf(named)).filter((name) => unused.includes(name)),
    [],
  )
  t.same(await services.claimed(), [])

  const home = await services.patch('away', { type: 'ClusterIP', externalName: null })
  t.same(await services.claimed(), [specOf(home)['clusterIP']])
  t.same(Object.keys(specOf(await services.patch('away', away))).includes('clusterIP'), false)
  t.same(await services.claimed(), [])
})

void test('with IPv4 and IPv6 ranges, a Service can have a cluster IP of each family', async (t) => {
  const services = await start(t, '10.0.0.0/24,fd00::/112')
  t.match(await services.make('one'), { spec: { ipFamilies: ['IPv4'] } })
  const both = await services.make('both', { ipFamilyPolicy: 'PreferDualStack' })
  t.match(specOf(both), { ipFamilies: ['IPv4', 'IPv6'], clusterIPs: [/^10\./, /^fd00::/] })
  t.match(await services.make('six', { ipFamilies: ['IPv6'] }), { spec: { clusterIP: /^fd00::/ } })

  const grown = await services.patch('one', { ipFamilyPolicy: 'RequireDualStack' })
  t.match(specOf(grown), { clusterIPs: [/^10\./, /^fd00::/] })
  t.equal((await services.claimed()).length, 5)
  const shrunk = await services.patch('one', { ipFamilyPolicy: 'SingleStack' })
  t.same(specOf(shrunk)['clusterIPs'], (specOf(grown)['clusterIPs'] as string[]).slice(0, 1))
  t.equal((await services.claimed()).length, 4)

  const single = await start(t)
  t.match(await single.make('both', { ipFamilyPolicy: 'RequireDualStack' }), {
    code: 422,
    message:
      /ipFamilyPolicy: Invalid value: "RequireDualStack": this cluster is not configured for/,
  })
})

void test('NodePort and LoadBalancer Services allocate and release node ports', async (t) => {
  const services = await start(t, '10.0.0.0/24', '30000-30003')
  const dns = [
    { name: 'udp', port: 53, protocol: 'UDP' },
    { name: 'tcp', port: 53 },
  ]
  const made = await services.make('dns', { type: 'NodePort', ports: dns })
  const [udp, tcp] = specOf(made)['ports'] as readonly { nodePort: number }[]
  t.ok(udp?.nodePort !== undefined && udp.nodePort >= 30_000 && udp.nodePort === tcp?.nodePort)
  t.match(specOf(made), { externalTrafficPolicy: 'Cluster' })

  const ask = (nodePort: number) => ({ type: 'NodePort', ports: [{ port: 80, nodePort }] })
  t.match(await services.make('a', ask(udp?.nodePort ?? 0)), {
    code: 422,
    message:
      /^Service "a" is invalid: spec\.ports\[0\]\.nodePort: Invalid value: \d+: provided port/,
  })
  t.match(await services.make('a', ask(80)), {
    message: /provided port is not in the valid range\. The range of valid ports is 30000-30003$/,
  })
  const local = { type: 'LoadBalancer', externalTrafficPolicy: 'Local' }
  const balanced = await services.make('a', local)
  t.match(specOf(balanced), { healthCheckNodePort: Number, allocateLoadBalancerNodePorts: true })
  t.match(await services.patch('a', { selector: { app: 'a' } }), {
    spec: { healthCheckNodePort: specOf(balanced)['healthCheckNodePort'] },
  })
  t.equal((await services.claimed(LEASES)).length, 3)
  t.match(await services.make('b', { type: 'NodePort' }), {
    spec: { ports: [{ nodePort: Number }] },
  })
  t.match(await services.make('c', { type: 'NodePort' }), {
    code: 500,
    message: /failed to allocate a nodePort: range is full$/,
  })
  t.equal((await services.claimed()).length, 3, 'nor does it keep an address')

  const inside = specOf(await services.patch('a', { type: 'ClusterIP' }))
  t.match(inside, { ports: [{ port: 80 }] })
  const useless = ['healthCheckNodePort', 'externalTrafficPolicy', 'allocateLoadBalancerNodePorts']
  t.same(
    Object.keys(inside).filter((name) => useless.includes(name)),
    [],
  )
  t.equal((await services.claimed(LEASES)).length, 2)
})

/** For controllers that live an hour later: nothing has come or gone just now. */
function worldLater(t: Test, { url }: ApiCaller): KubeComponentDeps {
  const clock: Clock = {
    now: () => realClock.now(),
    wallTime: () => realClock.wallTime() + 3_600_000,
    after: (milliseconds, fire) => realClock.after(milliseconds, fire),
    defer: (fire) => realClock.defer(fire),
  }
  return worldOf(t, httpClient({ url, name: 'controllers' }), { clock })
}

void test('the repair controllers delete leaked IPAddresses and create missing ones', async (t) => {
  const services = await start(t)
  const { api } = services
  const managed = { 'ipaddress.kubernetes.io/managed-by': 'ipallocator.k8s.io' }
  const parentRef = { resource: 'services', namespace: 'default', name: 'never' }
  const metadata = { name: '10.0.0.77', labels: managed }
  await api.call('POST', ADDRESSES, { metadata, spec: { parentRef } })
  const { clusterIP } = specOf(await services.make('web'))
  await api.call('DELETE', `${ADDRESSES}/${String(clusterIP)}`)
  runEach(worldLater(t, api), ...CLAIM_REPAIRS)
  // Until then the next Service could be given the same address, which is drawn at random.
  await until('the address is claimed again', async () =>
    (await services.claimed()).includes(String(clusterIP)),
  )

  // It was made before services had addresses.
  const old = { kind: 'Service', apiVersion: 'v1', metadata: { name: 'old', namespace: 'default' } }
  const value = Buffer.from(JSON.stringify({ ...old, spec: { type: 'ClusterIP', ports: PORTS } }))
  const key = Buffer.from('/registry/services/specs/default/old')
  await services.store.unary(method('etcdserverpb.KV', 'Put'), { key, value })
  const isMended = async (): Promise<boolean> => {
    const { clusterIP: given } = specOf(await api.call('GET', `${SPACE}/old`))
    return String(await services.claimed()) === [clusterIP, given].map(String).toSorted().join()
  }
  await until('the allocations are repaired', isMended)
})

void test("a ServiceCIDR's deletion waits while only that range covers a Service's IP", async (t) => {
  const services = await start(t)
  const { api } = services
  runEach(worldLater(t, api), serviceCidrController)
  const networks = '/apis/networking.k8s.io/v1/servicecidrs'
  const add = (name: string, cidr: string): Promise<Reply> =>
    api.call('POST', networks, { metadata: { name }, spec: { cidrs: [cidr] } })
  /** The network, once it is so. */
  const becomes = async (name: string, isSo: (network: Reply) => boolean): Promise<Reply> => {
    return until(`the network ${name} changes`, async () => {
      const network = await api.call('GET', `${networks}/${name}`)
      return isSo(network) && network
    })
  }
  const isHeld = ({ metadata }: Reply): boolean => 'finalizers' in (metadata as JsonObject)
  const isGone = ({ code }: Reply): boolean => code === 404
  await add('more', '10.1.0.0/24')
  await becomes('more', isHeld)
  await services.make('web', { clusterIP: '10.1.0.7' })
  await api.call('DELETE', `${networks}/more`)
  const isTold = ({ status }: Reply): boolean => JSON.stringify(status).includes('"Terminating"')
  t.match(await becomes('more', isTold), {
    status: { conditions: [{ type: 'Ready', status: 'False', message: /There are still IPAddr/ }] },
  })
  t.match(await services.make('late', { clusterIP: '10.1.0.8' }), { code: 422 })

  await add('wider', '10.1.0.0/16')
  await becomes('more', isGone)
  t.pass('another holds the address now')
  await becomes('wider', isHeld)
  await api.call('DELETE', `${networks}/wider`)
  await becomes('wider', isTold)
  await api.call('DELETE', `${SPACE}/web`)
  await becomes('wider', isGone)
})
