import { mkdir, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { SILENT_LOG } from '../../../src/base/index.ts'
import { ensurePauseImage } from '../../../src/kube/addons/images/pause.ts'
import type { ImageStore } from '../../../src/kube/addons/images/image-store.ts'
import { registryHandler } from '../../../src/kube/addons/registry/handler.ts'
import { Node } from '../../../src/kube/api/generated/core.ts'
import { ClusterRoleBinding } from '../../../src/kube/api/generated/rbac.ts'
import { defaultPolicy } from '../../../src/kube/api/rbac/default-roles/default-policy.ts'
import { RBAC_GROUP } from '../../../src/kube/api/rbac/rules.ts'
import { nodeKubeconfig } from '../../../src/kube/control-plane/node-kubeconfig.ts'
import { GATEWAY_IP, machineIp } from '../../../src/local/up/lan/addresses.ts'
import { CNI_CONF_DIR } from '../../../src/local/up/lan/containerd-config.ts'
import { NamespaceLan } from '../../../src/local/up/lan/namespace-lan.ts'
import { Stack } from '../control-plane/stack.ts'
import { keelsonCommand, type Contender } from '../store/contender.ts'
import type { Launched } from './launched.ts'
import { podCidrOf, upstreamNode, type NodePlace } from './upstream-node.ts'

const NODE_NETWORK = 'keelson:node-network'
const MIRROR_PORT = 5000
/** Those of pods and Services, which the egress socket must dial inside the LAN. */
const CLUSTER_CIDRS = ['10.244.0.0/16', '10.0.0.0/24']

interface Assembly {
  readonly upstreamApiOn?: Contender | undefined
  readonly agents: 'keelson' | 'upstream'
  readonly nodes: number
  readonly hasCoreDns?: boolean
  readonly apiServerFlags: readonly string[]
}

/** Runs a cluster with parts of Kubernetes on the same machines and registry as `keelson up`. */
export async function assemble(
  dir: string,
  store: ImageStore,
  assembly: Assembly,
): Promise<Launched> {
  const { upstreamApiOn, nodes, apiServerFlags } = assembly
  const lan = await NamespaceLan.start({
    dir: join(dir, 'machines'),
    isOffline: true,
    privateCidrs: CLUSTER_CIDRS,
  })
  try {
    const options = { pullThrough: false, isReadOnly: true, ownHosts: [], log: SILENT_LOG }
    const mirror = createServer(registryHandler(store, options))
    await lan.listen(MIRROR_PORT, (socket) => mirror.emit('connection', socket))
    const sandboxImage = await ensurePauseImage(store)
    const stack = await Stack.start({
      upstreamApiOn,
      apiServerFlags,
      controllers: upstreamApiOn === undefined ? 'keelson' : 'upstream',
      lan: { address: GATEWAY_IP, egressSocket: lan.egressSocket },
      onServing: async (serving) => {
        await lan.relayIn(serving.place.port, serving.place.port)
        await grantNetworkRights(serving, assembly)
        for (let index = 1; index <= nodes; index++) {
          const place = await registerNode(serving, lan, index)
          const parts =
            assembly.agents === 'upstream'
              ? await upstreamNode(place, assembly)
              : keelsonNode(place)
          await lan.addMachine({
            name: place.name,
            index,
            sandboxImage,
            mirrorPort: MIRROR_PORT,
            ...parts,
          })
        }
      },
    })
    return {
      kubeconfig: stack.place.kubeconfig,
      egressSocket: lan.egressSocket,
      lan,
      pids: async () => [
        ...stack.pids,
        ...(await Promise.all(lan.machines.map((one) => one.pids()))).flat(),
      ],
      stop: () => lan.stop().then(() => stack.stop()),
    }
  } catch (error) {
    await lan.stop()
    throw error
  }
}

/** The service proxy and the DNS server use their node's certificate, and need more rights. */
async function grantNetworkRights(
  stack: Stack,
  { upstreamApiOn, agents }: Assembly,
): Promise<void> {
  const { client } = await stack.connect('rights')
  if (upstreamApiOn !== undefined) {
    const wanted = defaultPolicy().filter(({ object }) => object.metadata.name === NODE_NETWORK)
    for (const { resource, object } of wanted) await client.create(resource, object)
  }
  if (agents === 'keelson') return
  await client.create(ClusterRoleBinding, {
    metadata: { name: 'kube-proxy-on-nodes' },
    roleRef: { apiGroup: RBAC_GROUP, kind: 'ClusterRole', name: 'system:node-proxier' },
    subjects: [{ apiGroup: RBAC_GROUP, kind: 'Group', name: 'system:nodes' }],
  })
}

/** Creates the Node with a known subnet, so that routes to its pods need no controller. */
async function registerNode(stack: Stack, lan: NamespaceLan, index: number): Promise<NodePlace> {
  const { keysDir, port } = stack.place
  const name = `node-${index}`
  const address = machineIp(index)
  const dir = lan.dirOf(name)
  const kubeconfig = join(dir, 'kubeconfig')
  const server = `https://${GATEWAY_IP}:${port}`
  await mkdir(dir, { recursive: true })
  await writeFile(kubeconfig, await nodeKubeconfig({ keysDir, server, name, address }))
  const { client } = await stack.connect(name)
  await client.create(Node, { metadata: { name }, spec: { podCIDR: podCidrOf(index) } })
  await lan.route(podCidrOf(index), address)
  return { name, index, address, dir, kubeconfig }
}

function keelsonNode({ name, address, kubeconfig }: NodePlace): {
  services: Record<string, readonly string[]>
} {
  const flags = [`--kubeconfig=${kubeconfig}`, `--name=${name}`, `--node-ip=${address}`]
  return {
    services: {
      agent: keelsonCommand(
        'agent',
        ...flags,
        `--cni-conf-dir=${CNI_CONF_DIR}`,
        '--eviction-hard=',
      ),
    },
  }
}
