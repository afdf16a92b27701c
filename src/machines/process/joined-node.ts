// The child process of a machine that runs its node, renews its certificates and follows its
// cluster.
import { join } from 'node:path'
import { serveParent, tellParent } from '../../os/index.ts'
import { failoverDeps } from '../agent/api-servers.ts'
import type { ResolvedAgentSettings } from '../agent/real-node.ts'
import { runNode } from '../agent/run-agent.ts'
import { awaitContainerd } from '../containerd/own-containerd.ts'
import { NodeCertificates } from '../certificates/node-certificates.ts'
import { keepClaim } from '../clones/keep-claim.ts'
import { NodeHealthTracker } from '../../kube/node/node-health.ts'
import type { MachineRecord } from '../layout/machine.ts'
import { FILES } from '../layout/machine-dir.ts'
import { followSettings } from '../settings/follower.ts'
import { inForce } from '../settings/cluster-values.ts'
import { LiveValue } from '../../os/supervisor/live-value.ts'
import { keepTunnels } from '../../kube/node/streams/tunnels.ts'
import { PROOF_IMAGE } from '../doctor/self-test/request.ts'
import { loadK3sImages, loadPause } from './machine-images.ts'
import { findRuntimes, HANDLERS, RUNTIME_LABEL } from '../containerd/runtimes.ts'
import { serveNodeRequests } from './node-requests.ts'

const STOP_MS = 5000

/** What a machine asks of its agent. The agent's notices are the cluster's new settings. */
export interface MachineAgentCalls {
  /** `url` is the API server that the node asks first. Resolves after SIGINT or SIGTERM. */
  run(order: { readonly machine: MachineRecord; readonly url: string }): Promise<void>
}

/** The main function of the child process. It ends with the machine, and the pods keep running. */
export function runNodeChild(): Promise<never> {
  const exit = (): never => process.exit()
  const calls: MachineAgentCalls = { run: ({ machine, url }) => runJoinedNode(machine, url) }
  // The signal lets the agent hand its DNS over.
  let deadline: NodeJS.Timeout | undefined
  const stop = (): void => {
    deadline ??= setTimeout(exit, process.emit('SIGTERM') ? STOP_MS : 0)
  }
  return serveParent(calls, { onStop: stop, onOrphaned: stop })
}

async function runJoinedNode(machine: MachineRecord, url: string): Promise<void> {
  const certificates = await NodeCertificates.open(machine)
  const { rotation } = certificates
  const access = certificates.access(url)
  const servers = new LiveValue<readonly string[]>([])
  const deps = failoverDeps(access, machine.flags.rootDir, (origins) => servers.set(origins))
  const onServing: ResolvedAgentSettings['onServing'] = (serve) => {
    const setServers = keepTunnels(deps, access, serve)
    const first = new URL(url).origin
    void servers.follow(String, deps.signal, async (origins) => {
      // A member's own server always reaches the port.
      setServers([...(machine.member ? [] : [url]), ...origins.filter((one) => one !== first)])
    })
  }
  const run = async (): Promise<void> => {
    const hasOwnRuntime = machine.containerdDir !== undefined
    if (hasOwnRuntime) await awaitContainerd(deps.signal)
    const health = new NodeHealthTracker()
    const annotations = { [PROOF_IMAGE]: (await loadPause(deps, machine, health)) ?? '' }
    const keptImages = hasOwnRuntime ? await loadK3sImages(deps, machine) : []
    const found = hasOwnRuntime ? findRuntimes() : []
    const labels = Object.fromEntries(found.map(({ handler }) => [RUNTIME_LABEL + handler, 'true']))
    const ownedLabels = hasOwnRuntime ? HANDLERS.map((handler) => RUNTIME_LABEL + handler) : []
    if (machine.member) serveNodeRequests(deps, machine.dir, machine.member)
    const { podTokens } = rotation
    const serviceCidr = inForce(machine.settings)['service-cluster-ip-range'] ?? undefined
    const own = { hasOwnRuntime, podTokens, serviceCidr, onServing, labels, annotations, health }
    const setup = { ...machine, ...certificates.serving(), ...own, ownedLabels, keptImages, access }
    await runNode(deps, setup)
  }
  await Promise.all([
    // A member signs for itself: it has the CA, and its address would never be approved.
    certificates.keep(deps, machine.member && join(machine.dir, FILES.keys)),
    keepClaim(deps, machine),
    rotation.run(deps),
    followSettings(deps, machine, rotation, tellParent),
    run(),
  ])
}
