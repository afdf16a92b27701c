import { durationText, errorText, sleep } from '../../../base/index.ts'
import { transact } from '../../../kube/network/nft.ts'
import { OWNED_NAME } from '../../../kube/network/policy/flush-proof-policy-tables.ts'
import { realClock } from '../../../os/index.ts'
import { MAIN } from '../../../os/program/program-path.ts'
import type { ClockSkews } from '../../judge/cluster/clock-skews.ts'
import type { ScheduledFault } from '../faults/schedule.ts'
import { CLOCK_MS_MAX } from '../limits.ts'
import type { ChaosRunInterval } from '../service.ts'
import { DISK, type ChaosHost, type ChaosHostProgram } from './chaos-host.ts'
import type { MachineFault } from './schedule.ts'
import type { ChaosMachineCluster } from './chaos-machine-cluster.ts'

const REPAIR_MS = 120_000
const LOOK_MS = 100
/** A process sees a new offset only at its next look at the clock's file. */
const CLOCK_LAG_MS = 5000
const BALLAST = `${DISK}/ballast`
const FILL_DISK = `free=$(df --output=avail -B1 ${DISK} | tail -1)
fallocate --length $((free - 1000000)) ${BALLAST}
cat /dev/zero >>${BALLAST} 2>/dev/null || true`

/** A fault that was injected. */
export interface InjectedMachineFault extends ChaosRunInterval {
  readonly kind: MachineFault
  readonly machines: readonly string[]
  readonly text: string
  /** Whether network policies could not hold meanwhile. */
  readonly opensPolicies?: boolean
}

/** What a fault works with. */
interface MachineFaultContext {
  readonly site: ChaosMachineCluster
  /** The machines that are on, the chosen one first. */
  readonly hosts: readonly [ChaosHost, ...ChaosHost[]]
  readonly step: ScheduledFault<MachineFault>
  /** Resolves when the fault has lasted its time, or the run ends. */
  readonly hold: () => Promise<void>
  /** Whether a fault that would pass in seconds is kept up, so that a user could see it. */
  readonly persists: boolean
  /** The `main.js` that the next upgrade installs. */
  readonly nextBuild: () => string
  readonly skews: ClockSkews
  /** Notes that network policies could not hold during this fault. */
  readonly excusePolicies: () => void
}

/** Injects a fault and undoes it. Resolves with what it did; with nothing if it had no target. */
type MachineFaultInjector = (
  scene: MachineFaultContext,
) => Promise<readonly [text: string, ...hosts: ChaosHost[]] | undefined>

const TITLES: Readonly<Record<ChaosHostProgram, string>> = {
  service: 'the service',
  controlPlane: 'the control plane',
  console: 'the console',
  agent: 'the agent',
  containerd: 'containerd',
}

const FAULTS: Readonly<Record<MachineFault, MachineFaultInjector>> = {
  killService: kill('service'),
  killControlPlane: kill('controlPlane'),
  killAgent: kill('agent'),
  killContainerd: kill('containerd'),
  pauseService: pause('service'),
  pauseControlPlane: pause('controlPlane'),
  pauseAgent: pause('agent'),
  pauseContainerd: pause('containerd'),
  isolate: partition('cut off', (own) => [`iifname ${own}`, `oifname ${own}`]),
  mute: partition('mute', (own) => [`iifname ${own}`]),
  deafen: partition('deafen', (own) => [`oifname ${own}`]),
  splitPair: partition('split', (own, next) => [
    `iifname ${own} oifname ${next}`,
    `iifname ${next} oifname ${own}`,
  ]),
  flushFirewall,
  async shiftClock({ hosts: [host], step, hold, skews, persists }) {
    // The digits of `pick` that did not choose the machine.
    const share = ((step.pick * 1000) % 2) - 1
    const seconds = Math.round((persists ? Math.sign(share) : share) * (CLOCK_MS_MAX / 1000))
    const noteEnd = skews.begin(seconds * 1000)
    await host.shiftClock(seconds * 1000)
    await hold()
    await host.shiftClock(0)
    noteEnd(realClock.wallTime() + CLOCK_LAG_MS)
    const by = `${durationText(Math.abs(seconds) * 1000)} ${seconds < 0 ? 'back' : 'ahead'}`
    return [`shift the clock ${by} on`, host]
  },
  cutPower: ({ hosts: [host], hold }) => cutPower([host], hold),
  cutAllPower: ({ hosts, hold, persists }) =>
    cutPower(hosts, async () => {
      // A user can ask only the first machine that is back.
      if (persists) await hosts.at(-1)?.machine.start()
      await hold()
    }),
  async fillDisk({ hosts: [host], hold }) {
    await host.shell(FILL_DISK)
    await hold()
    await host.shell(`rm ${BALLAST}`)
    return ['fill the disk of', host]
  },
  upgrade,
}

/** Runs the lanes of a schedule against a site. */
export class MachineFaultRunner {
  readonly hits: InjectedMachineFault[] = []
  readonly #site: ChaosMachineCluster
  readonly #builds: readonly string[]
  readonly #now: () => number
  readonly #skews: ClockSkews
  #upgrades = 0

  /** Upgrades go to `otherBuild` and back. Without it, they install this build again. */
  constructor(
    site: ChaosMachineCluster,
    otherBuild: string | undefined,
    now: () => number,
    skews: ClockSkews,
  ) {
    this.#site = site
    this.#skews = skews
    this.#builds = [otherBuild ?? MAIN, MAIN]
    this.#now = now
  }

  /**
   * Injects one fault after the other until the signal aborts, and undoes each. With `observe`, a
   * fault lasts until that has ended. It gets the machines with the victim first.
   */
  async runLane(
    steps: readonly ScheduledFault<MachineFault>[],
    signal: AbortSignal,
    afterEach: (kind: MachineFault) => Promise<void>,
    observe?: (kind: MachineFault, hosts: readonly ChaosHost[]) => Promise<void>,
  ): Promise<void> {
    const wait = (ms: number) => sleep(realClock, ms, signal).catch(() => undefined)
    const nextBuild = (): string => this.#builds[this.#upgrades++ % 2] ?? MAIN
    for (const step of steps) {
      await wait(step.calmMs)
      while (!signal.aborted && !this.#site.hosts.some(({ isOn }) => isOn)) await wait(LOOK_MS)
      const on = this.#site.hosts.filter(({ isOn }) => isOn)
      const at = Math.floor(step.pick * on.length)
      const [first, ...others] = [...on.slice(at), ...on.slice(0, at)]
      if (signal.aborted || first === undefined) return
      const hosts = [first, ...others] as const
      const hold = () => observe?.(step.kind, hosts) ?? wait(step.lastsMs)
      const persists = observe !== undefined
      await this.#inject({ site: this.#site, hosts, step, hold, persists, nextBuild })
      await afterEach(step.kind)
    }
  }

  async #inject(scene: Omit<MachineFaultContext, 'excusePolicies' | 'skews'>): Promise<void> {
    const { kind } = scene.step
    const fromMs = this.#now()
    let opensPolicies = false
    const excusePolicies = (): void => void (opensPolicies = true)
    const done = await FAULTS[kind]({ ...scene, skews: this.#skews, excusePolicies }).catch(
      (cause: unknown) => {
        throw new Error(`the fault ${kind} failed: ${errorText(cause)}`, { cause })
      },
    )
    if (done === undefined) return
    const [action, ...hosts] = done
    const machines = hosts.map(({ name }) => name)
    const text = `${action} ${machines.join(' and ')}`
    this.hits.push({ kind, fromMs, toMs: this.#now(), machines, text, opensPolicies })
  }
}

function kill(program: ChaosHostProgram): MachineFaultInjector {
  return async ({ hosts, hold, persists }) => {
    const found = await find(hosts, program)
    if (found === undefined) return undefined
    signal(found.pid, 'SIGKILL')
    if (persists) await keepKilling(found.host, program, hold())
    return [`kill ${TITLES[program]} of`, found.host]
  }
}

/** Imitates a program that crashes at each start. */
async function keepKilling(
  host: ChaosHost,
  program: ChaosHostProgram,
  end: Promise<void>,
): Promise<void> {
  const hasEnded = end.then(() => true)
  while (!(await Promise.race([hasEnded, sleep(realClock, LOOK_MS)]))) {
    const found = await find([host], program)
    if (found !== undefined) signal(found.pid, 'SIGKILL')
  }
}

function pause(program: ChaosHostProgram): MachineFaultInjector {
  return async ({ hosts, hold }) => {
    const found = await find(hosts, program)
    if (found === undefined) return undefined
    signal(found.pid, 'SIGSTOP')
    await hold()
    // After a power cut, the pid may be that of a stranger.
    if ((await found.host.machine.pids()).includes(found.pid)) signal(found.pid, 'SIGCONT')
    return [`pause ${TITLES[program]} of`, found.host]
  }
}

async function find(
  hosts: readonly ChaosHost[],
  wanted: ChaosHostProgram,
): Promise<{ readonly host: ChaosHost; readonly pid: number } | undefined> {
  for (const host of hosts) {
    const found = (await host.processes()).find(({ program }) => program === wanted)
    if (found !== undefined) return { host, pid: found.pid }
  }
  return undefined
}

function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name)
  } catch {
    // Another fault has just ended the process.
  }
}

/** Drops frames between machines. The clients at the LAN's gateway still reach all of them. */
function partition(
  action: string,
  matches: (own: string, next: string) => string[],
): MachineFaultInjector {
  return async ({ site: { lan }, hosts: [own, next], hold }) => {
    if (next === undefined) return undefined
    const nft = (step: string) => transact([step], lan.enter)
    const rules = matches(own.machine.link, next.machine.link).map((match) => `${match} drop;`)
    const chain = `chain forward { type filter hook forward priority 0; ${rules.join(' ')} }`
    await nft(`table bridge chaos { ${chain}; }`)
    await hold()
    await nft('delete table bridge chaos')
    return action === 'split' ? [action, own, next] : [action, own]
  }
}

/**
 * Lasts until the agent has put the tables back. Policies must hold meanwhile, unless another fault
 * has ended the agent that owned their copy.
 */
async function flushFirewall({
  hosts: [host],
  excusePolicies,
  persists,
  hold,
}: MachineFaultContext): ReturnType<MachineFaultInjector> {
  const tables = (): Promise<string> => host.shell('nft list tables').catch(() => '')
  // Some tables come and go with a peer's silence, a move or a restart.
  const kindsIn = (text: string): string[] =>
    text.match(/\S+ keelson-(?!paths|moved|dns)[a-z]+/g) ?? []
  const ownerIn = (text: string) => new RegExp(`${OWNED_NAME}-\\d+`).exec(text)?.[0]
  const before = await tables()
  if (kindsIn(before).length === 0) return undefined
  // A power cut may come first, and has the same effect.
  await host.shell('nft flush ruleset').catch(() => undefined)
  const end = realClock.now() + REPAIR_MS
  let owner = ownerIn(before)
  while (realClock.now() < end) {
    const now = await tables()
    if (ownerIn(now) !== owner) owner = undefined
    if (kindsIn(before).every((kind) => kindsIn(now).includes(kind))) break
    await sleep(realClock, LOOK_MS)
  }
  if (owner === undefined) excusePolicies()
  if (persists) await hold()
  return ['flush the firewall of', host]
}

async function cutPower(
  hosts: readonly ChaosHost[],
  hold: MachineFaultContext['hold'],
): ReturnType<MachineFaultInjector> {
  await Promise.all(hosts.map((host) => host.cutPower()))
  await hold()
  await Promise.all(hosts.map(({ machine }) => machine.start()))
  return ['cut the power of', ...hosts]
}

/** The command refuses while another fault keeps a member down, and operators then insist. */
async function upgrade({
  site: { hosts },
  nextBuild,
}: MachineFaultContext): ReturnType<MachineFaultInjector> {
  const build = nextBuild()
  for (const host of hosts) {
    await host.keelson(['upgrade'], build).catch(() => host.keelson(['upgrade', '--force'], build))
  }
  return ['upgrade', ...hosts]
}
