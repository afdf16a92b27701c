// A machine is this list of components. Its member runs in this process, and all else in children.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { LOCAL_DRIVER, POOL_SOURCE_FILE } from '../../kube/addons/local-volumes/names.ts'
import { adjustOomScore, RpcChildProcess } from '../../os/index.ts'
import { NODE_OOM_SCORE } from '../agent/kernel.ts'
import { configureContainerd, keepContainerd } from '../containerd/own-containerd.ts'
import { kubeLog } from '../../kube/control-plane/process/remote-deps.ts'
import { MAIN } from '../../os/program/program-path.ts'
import { untilSignalled, type ProcessExitCause } from '../../os/supervisor/ending.ts'
import { keepRunning, LiveValue, Supervisor, task } from '../../os/supervisor/index.ts'
import { tuneEngineForSize } from '../../os/supervisor/tune-engine.ts'
import { endClone } from '../clones/end-clone.ts'
import { cloneCause } from '../clones/stand-back.ts'
import type { MachineAgentCalls } from './joined-node.ts'
import { NODE_COMMAND, type MachineRecord } from '../layout/machine.ts'
import type { PreparedMachine } from './open-machine.ts'
import type { RunningMachineContext } from './running.ts'
import { keepClusterOffProxy, withSettings } from '../settings/apply.ts'
import type { CachedClusterSettings } from '../settings/cluster-values.ts'

const AGENT = "the node's agent"
const STOP_GRACE_MS = 7000

/** Runs the machine until a signal stops it, and then ends the process. Pods keep running. */
export async function runMachine({ machine: first, url }: PreparedMachine): Promise<never> {
  adjustOomScore(NODE_OOM_SCORE)
  keepClusterOffProxy(first)
  const log = kubeLog()
  const cwd = process.cwd()
  const supervisor = new Supervisor(log)
  const failure = Promise.withResolvers<ProcessExitCause>()
  const running: RunningMachineContext = {
    machine: new LiveValue(first),
    log,
    ending: Promise.race([untilSignalled(), failure.promise]),
    start: (name, run) => supervisor.start(task(name, run, (error) => failure.resolve({ error }))),
  }
  const startNode = async (): Promise<void> => {
    await running.start('containerd', (signal) => keepRuntime(running, signal))
    await running.start(AGENT, (signal) => keepAgent(running, { url, cwd }, signal))
  }
  const stopAndThrow = async (error: unknown): Promise<never> => {
    await supervisor.stop()
    throw error
  }
  if (first.member !== undefined) {
    const { runMemberMachine, exitAs } = await import('./member-machine.ts')
    // An agent needs the API to give the leases of its volumes up, and this may be the only member.
    const later = running.ending.then(async (cause) => {
      const pool = join(first.flags.rootDir, 'plugins', LOCAL_DRIVER, POOL_SOURCE_FILE)
      if (existsSync(pool)) await supervisor.stop()
      return cause
    })
    const ending = await runMemberMachine(
      { ...running, ending: later },
      first.member,
      startNode,
    ).catch(stopAndThrow)
    await supervisor.stop()
    return exitAs(ending)
  }
  tuneEngineForSize()
  await startNode()
  const ending = await running.ending
  if ('error' in ending) return stopAndThrow(ending.error)
  await supervisor.stop()
  return process.exit(0)
}

/** Its configuration differs only where a network add-on brings the plugins. */
async function keepRuntime(
  { machine, log }: RunningMachineContext,
  stopping: AbortSignal,
): Promise<void> {
  const { containerdDir: dir } = machine.value
  if (dir === undefined) return
  const hasAddon = ({ flags }: MachineRecord): boolean => flags.podNetwork === 'none'
  let configured = machine.value
  await machine.follow(hasAddon, stopping, async (now, signal) => {
    if (hasAddon(now) !== hasAddon(configured)) {
      await configureContainerd(dir, now.flags, (text) => log.warn(text))
    }
    configured = now
    await keepContainerd(dir, now.flags, { log, signal })
  })
}

/**
 * No failure of the agent ends a member, whose vote the cluster may need. Any other machine ends
 * with its agent, so that its operator or its service manager sees the cause.
 */
function keepAgent(
  running: RunningMachineContext,
  { url, cwd }: { readonly url: string; readonly cwd: string },
  stopping: AbortSignal,
): Promise<void> {
  const { machine, log, ending } = running
  // Ctrl-C reaches the agent too, which then ends before its turn.
  let isEnding = false
  void ending.then(() => (isEnding = true))
  const runOnce = async (signal: AbortSignal): Promise<string | undefined> => {
    const child = new RpcChildProcess<MachineAgentCalls, CachedClusterSettings>(
      [process.execPath, MAIN, NODE_COMMAND],
      {
        title: AGENT,
        cwd,
        stdio: ['ignore', 'inherit', 'inherit'],
        // Some flags are Maps.
        serialization: 'advanced',
        onNotice: (settings) => machine.set(withSettings(machine.value, settings)),
      },
    )
    child.stopOn(signal, STOP_GRACE_MS)
    const cause = await child.call('run', { machine: machine.value, url }).then(
      () => `${AGENT} has stopped`,
      (error: Error) => error.message,
    )
    await child.stop(STOP_GRACE_MS)
    if (!isEnding && cloneCause(machine.value.dir) !== undefined) {
      // A component that fails ends the machine, and so a clone's member too.
      await running.start('the end of a clone', () => endClone(machine.value, log))
      return undefined
    }
    return isEnding || signal.aborted ? undefined : cause
  }
  const ofNode = ({ flags, member }: MachineRecord): unknown => {
    const { podNetwork, clusterDomain, clusterCidr, nodeLoadBalancers, like } = flags
    return [podNetwork, clusterDomain, clusterCidr, nodeLoadBalancers, like, member?.isLearner]
  }
  return machine.follow(ofNode, stopping, async ({ member }, signal) => {
    if (member?.isLearner) return
    if (member) return keepRunning({ name: AGENT, run: () => runOnce(signal) }, { log, signal })
    const cause = await runOnce(signal)
    if (cause !== undefined) throw new Error(cause)
  })
}
