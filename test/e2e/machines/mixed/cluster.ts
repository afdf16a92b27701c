// Two servers and a vote-only member, with both IP families, a VXLAN tunnel and the mesh.
import { join } from 'node:path'
import type { Test } from 'tap'
import { writeLocalImage } from '../../../../src/verify/workloads/local-image.ts'
import { IMAGE, PATIENCE_MS, writeImage, type Kubectl } from '../../../harness/contents.ts'
import { NODE_FLAGS, startHosts, type Host } from '../../../harness/machines.ts'
import { temporaryDir } from '../../../harness/processes.ts'
import { eventually } from '../../../harness/until.ts'
import { PROXY_STAND_IN } from '../../addons/proxy-image.ts'

export const API_ADDRESS = '10.243.0.200'

const IPV6_PODS = 'fd00:10:244::/56'
const WAIT = `--timeout=${PATIENCE_MS}ms`
const SERVE = 'trap exit TERM; hostname >/tmp/index.html; httpd -f -p 80 -h /tmp & wait'
/** Enough that a Service which still used a dead pod, one of two, would be caught. */
const REQUESTS = 20

/** Each server has one pod of each Service. The pods of `mesh` have sidecars. */
const SERVICES = { mesh: 'IPv4', ipv4: 'IPv4', ipv6: 'IPv6' } as const

export interface MixedCluster extends Readonly<Record<'first' | 'second' | 'box', Host>> {
  readonly servers: readonly Host[]
}

export async function startMixedCluster(t: Test): Promise<MixedCluster> {
  const addHost = await startHosts(t, { privateCidrs: [IPV6_PODS] })
  const first = await addHost('first')
  const second = await addHost('second')
  const box = await addHost('box')
  const servers = [first, second]
  await first.keelson(
    'init',
    '--install',
    `--cluster-cidr=10.244.0.0/16,${IPV6_PODS}`,
    '--pod-network=vxlan',
    `--api-address=${API_ADDRESS}`,
    ...NODE_FLAGS,
  )
  const line = (await first.keelson('token', 'create', '--control-plane')).split(' ').slice(1)
  await second.keelson(...line, '--install', ...NODE_FLAGS)
  await box.keelson(...line, '--install', '--vote-only')

  const dir = temporaryDir(t)
  const proxyImage = join(dir, 'proxy.tar')
  await writeLocalImage(proxyImage, PROXY_STAND_IN)
  for (const file of [proxyImage, await writeImage(dir)]) {
    for (const host of servers) await host.keelson('image', 'load', file)
  }
  await deploy(first.kubectl, servers)
  return { first, second, box, servers }
}

async function deploy(kubectl: Kubectl, servers: readonly Host[]): Promise<void> {
  await kubectl('create namespace shop')
  await kubectl('label namespace shop mesh.keelson.io/mode=strict')
  await kubectl(`wait serviceaccount/default --for=create ${WAIT}`)
  const services = Object.entries(SERVICES).map(([name, family]) => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name },
    spec: {
      selector: { app: name === 'mesh' ? 'mesh' : 'plain' },
      ipFamilies: [family],
      ports: [{ name: 'http', port: 80 }],
      // A dead pod then stays an endpoint, and only the nodes' own failover avoids it.
      publishNotReadyAddresses: true,
    },
  }))
  const pods = servers.flatMap(({ machine }) => [
    podOn(machine.name, 'mesh'),
    podOn(machine.name, 'plain'),
  ])
  const list = { apiVersion: 'v1', kind: 'List', items: [...services, ...pods] }
  await kubectl('create -f -', JSON.stringify(list))
  await kubectl(`wait pods --all --for=condition=Ready ${WAIT}`)
}

/** A pod that answers with its node's name. */
function podOn(nodeName: string, app: 'mesh' | 'plain'): object {
  const labels = { app, 'mesh.keelson.io/inject': String(app === 'mesh') }
  const containers = [{ name: 'main', image: IMAGE, command: ['sh', '-c', SERVE] }]
  const metadata = { name: `${app}-${nodeName}`, labels }
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata,
    spec: { nodeName, hostname: nodeName, containers },
  }
}

/** Asserts that requests from the pods of `from` come to be answered by exactly these servers. */
export async function checkAnswers(t: Test, from: Host, servers: readonly Host[]): Promise<void> {
  const { name } = from.machine
  const expected = servers.map(({ machine }) => machine.name).join('\n')
  for (const service of Object.keys(SERVICES)) {
    const pod = `${service === 'mesh' ? 'mesh' : 'plain'}-${name}`
    const script = `for i in $(seq ${REQUESTS}); do
      timeout 3 wget -qO- http://${service} 2>&1 || { echo failed; break; }
    done | sort -u`
    const what = `${pod} reaches the Service ${service} on ${expected.replace('\n', ' and ')}`
    await eventually(what, async () => {
      const answers = await from.kubectl(`exec -i ${pod} -c=main -- sh`, script)
      if (answers !== expected) throw new Error(`the answers are ${answers}`)
      return true
    })
    t.pass(what)
  }
}

/** Writes a value through the API's virtual address, as soon as that works. */
export async function write({ kubectl }: Host, value: string): Promise<void> {
  await eventually(`the API takes the write "${value}"`, () =>
    kubectl(`annotate --overwrite --request-timeout=5s namespace/shop last=${value}`),
  )
}

/** The value of the last {@link write}, as soon as the API answers. */
export function read({ kubectl }: Host): Promise<string> {
  return eventually('the API answers', () =>
    kubectl('get --request-timeout=5s namespace/shop -o=jsonpath={.metadata.annotations.last}'),
  )
}
