#!/usr/bin/env node
import { closeSync, existsSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { errorText } from '../../src/base/index.ts'
import { exitOnSignals } from '../../src/os/index.ts'
import { API_CASES } from './api/cases.ts'
import { API_METHOD, compareApis } from './api/compare.ts'
import { title, type BenchTimes, type Titled } from './case.ts'
import { CASES } from './cases.ts'
import { chart, type Charted } from './chart.ts'
import { compareClients, etcd3 } from './client/compare.ts'
import { measureAuthorization, showAuthorization } from './cluster/authorization.ts'
import { upstreamVersion } from '../harness/control-plane/commands.ts'
import {
  clusterRound,
  compareClusters,
  compareInTurn,
  type ClusterBench,
} from './cluster/compare.ts'
import { CONTROL_PLANE } from './cluster/control-plane.ts'
import { FIRST_WRITE } from './cluster/first-write.ts'
import { moveFrom } from './cluster/move.ts'
import { FROM_OTHERS } from './cluster/from-others.ts'
import { PLAN } from './cluster/plan.ts'
import { SLOW } from './cluster/slow-machines.ts'
import { TAKEOVER } from './cluster/takeover.ts'
import { measureUnder, UNDER_CASES, UNDER_METHOD } from './cluster/under-kubernetes.ts'
import { volumeBackups } from './cluster/volume-backups.ts'
import { VOLUMES } from './cluster/volumes.ts'
import { compare, type BenchResult, type Progress } from './compare.ts'
import { etcd, keelson, withNodeFlags, type Contender } from '../harness/store/contender.ts'
import { EXIT_USAGE, parseFlags } from './flags.ts'
import { judge } from './judge.ts'
import { compareLarge, LARGE_CASES, LARGE_METHOD } from './large-stores.ts'
import { QUICK_LARGE_CASE, USUAL_LARGE_CASES } from './large-stores.ts'
import { LONE_PUT, PARTIAL_MEMBERS } from './layers/layers.ts'
import { compareNeighbours, NEIGHBOUR_CASES, NEIGHBOURS_METHOD } from './neighbours.ts'
import { findCommit, keelsonAt, keelsonOn } from './paired/commit.ts'
import { pairedJson, showPaired } from './paired/report.ts'
import { compareInRounds, type RunRound } from './paired/rounds.ts'
import { PODS } from './pods/cases.ts'
import { IDLE_MACHINE } from './pods/idle-machine.ts'
import { MANY_SERVICES } from './pods/many-services.ts'
import { resultJson, showClusterResult, showResult } from './report.ts'
import { RESTORE, savingChanges } from './saved-changes.ts'
import { scaleBesidePeer } from './scale/beside.ts'
import { measureScale, sizeProblem } from './scale/measure.ts'
import { scaleReport, showScale } from './scale/report.ts'
import { isInMemory } from '../harness/usage.ts'
import { FAILOVER } from './cluster/failover.ts'
import { CALM } from './cluster/calm.ts'

const CLEAR_LINE = '\r\u001b[K'

const EXIT_FAILED = 1
const NO_ETCD = 'no etcd on PATH, and no --peer-bin'
const NO_PEER = 'this benchmark has no peer'
const NO_KUBERNETES = 'etcd or a server of Kubernetes is not on PATH'

const QUICK: BenchTimes = { rounds: 1, warmMs: 700, measureMs: 1200 }
const WHOLE: BenchTimes = { rounds: 3, warmMs: 3000, measureMs: 4000 }
const TURNS: BenchTimes = { rounds: 12, areTurns: true, warmMs: 8000, measureMs: 1000 }
const QUICK_TURNS: BenchTimes = { rounds: 2, areTurns: true, warmMs: 200, measureMs: 200 }
/** A turn lasts as long as one interval of the backup. */
const CHANGES_TURNS: BenchTimes = { rounds: 3, areTurns: true, warmMs: 2000, measureMs: 2000 }
/** The quiet client makes 480 calls in this time, so its p99 is the fifth longest. */
const NEIGHBOUR_SECONDS = 12
const BUSY_PUT = 'put, 100 in flight'
const PAIRED_ROUNDS = 6
/** What `--paired` measures of the store, unless `--only` or `--quick` chooses. */
const PAIRED_CASES = /^Go (?!.*cold).*TLS/
const FAULT_ROUNDS = 10
const POWER_CUTS = 5
const MOVES = 5
const CALM_MINUTES = 60
const SLOW_MINUTES = 30

const flags = parseFlags()
const times = chooseTimes()

await main()

async function main(): Promise<void> {
  if (isInMemory(tmpdir())) {
    say(`${tmpdir()} is in memory, where a sync costs nothing: set TMPDIR to a directory on a disk`)
  }
  const other = etcd(flags.peerBin ?? 'etcd')
  if (other === undefined && flags.peerBin !== undefined) {
    return refuse(`--peer-bin: there is no etcd at ${flags.peerBin}`)
  }
  const file = [flags.json, flags.chart].find((path) => path !== undefined && !isWritable(path))
  if (file !== undefined) return refuse(`${file} cannot be written`)
  if (flags.draw !== undefined) return draw(flags.draw)
  exitOnSignals()
  if (flags.layers === true) {
    return benchPaired(other, NO_ETCD, (sides, tell) =>
      compare(sides, LONE_PUT, chooseTurns(), tell),
    )
  }
  if (flags.changes === true) {
    const cases = CASES.filter(({ name, members }) => name === BUSY_PUT && members === 3)
    return benchPaired(other, NO_ETCD, (sides, tell) => compare(sides, cases, CHANGES_TURNS, tell))
  }
  if (flags.client === true) {
    return benchPaired(etcd3(), NO_PEER, (sides, tell) =>
      compareClients(sides, times.measureMs, tell),
    )
  }
  if (flags.restore === true) return benchAlone(RESTORE, WHOLE.rounds)
  if (flags.api === true) return benchApi(other)
  if (flags.underKubernetes === true) return benchUnderKubernetes(other)
  if (flags.neighbours === true) return benchNeighbours(other)
  if (flags.large === true) return benchLarge(other)
  if (flags.scale === true) return benchScale(other)
  if (flags.authorization === true) return benchAuthorization()
  if (flags.start === true) return benchCluster(FIRST_WRITE, other)
  if (flags.takeover === true) return benchAlone(TAKEOVER, FAULT_ROUNDS)
  if (flags.fromOthers === true) return benchAlone(FROM_OTHERS, 3)
  if (flags.failover === true) return benchCluster(FAILOVER, other, roundsOr(FAULT_ROUNDS))
  if (flags.volumes === true) return benchAlone(VOLUMES, POWER_CUTS)
  if (flags.backups === true) return benchAlone(volumeBackups(flags.quick === true), 1)
  if (flags.calm === true) return benchAlone(CALM, CALM_MINUTES)
  if (flags.slow === true) return benchCluster(SLOW, other, roundsOr(SLOW_MINUTES))
  if (flags.move === true) {
    if (other === undefined || upstreamVersion() === undefined) return refuse(NO_KUBERNETES)
    return benchAlone(moveFrom(other), MOVES)
  }
  if (flags.plan === true) return benchAlone(PLAN, WHOLE.rounds)
  if (flags.idle === true) return benchCluster(IDLE_MACHINE, other)
  if (flags.services === true) return benchCluster(MANY_SERVICES, other)
  if (flags.pods === true) return benchCluster(PODS, other)
  return flags.cluster === true ? benchCluster(CONTROL_PLANE, other) : benchStore(other)
}

function chooseTimes(): BenchTimes {
  const usual = flags.quick === true ? QUICK : WHOLE
  const measureMs = flags.seconds === undefined ? usual.measureMs : flags.seconds * 1000
  const warmMs = (usual.warmMs * measureMs) / usual.measureMs
  return { rounds: flags.rounds ?? usual.rounds, warmMs, measureMs }
}

async function benchCluster(
  bench: ClusterBench,
  store: Contender | undefined,
  rounds = times.rounds,
): Promise<void> {
  const kubernetes = kubernetesOn(store)
  if (flags.paired === true) {
    return benchPaired(kubernetes, NO_KUBERNETES, (sides, tell) => clusterRound(bench, sides, tell))
  }
  if (flags.side === 'peer')
    return refuse('this benchmark always measures Keelson: leave out --side peer')
  const sides = chooseSides(kubernetes, NO_KUBERNETES) ?? []
  const begin = performance.now()
  const [own, peer] = sides
  const tell: Progress = (text) => progress(text, begin)
  const result = await compareClusters(bench, peer && store, rounds, tell, own)
  finish(sides, result, showClusterResult(sides, result, bench.method))
}

function roundsOr(usual: number): number {
  return flags.rounds ?? (flags.quick === true ? 1 : usual)
}

async function benchAlone(bench: ClusterBench, usualRounds: number): Promise<void> {
  if (flags.paired === true) {
    return benchPaired(undefined, NO_PEER, (sides, tell) => clusterRound(bench, sides, tell))
  }
  if (flags.side === 'peer') return refuse(`${NO_PEER}: leave out --side peer`)
  const own = ownSide()
  const begin = performance.now()
  const tell: Progress = (text) => progress(text, begin)
  const result = await compareClusters(bench, undefined, roundsOr(usualRounds), tell, own)
  finish([own], result, showClusterResult([own], result, bench.method))
}

async function benchApi(store: Contender | undefined): Promise<void> {
  const cases = API_CASES.filter(isChosen)
  if (cases.length === 0) return refuse(titles(API_CASES))
  if (flags.paired === true) {
    const round: RunRound = (sides, tell) => compareApis(sides, cases, 1, tell)
    return benchPaired(kubernetesOn(store), NO_KUBERNETES, round)
  }
  const sides = chooseSides(kubernetesOn(store), NO_KUBERNETES)
  if (sides === undefined) return
  const begin = performance.now()
  const result = await compareApis(sides, cases, times.rounds, (text) => progress(text, begin))
  finish(sides, result, showClusterResult(sides, result, API_METHOD))
}

async function benchUnderKubernetes(other: Contender | undefined): Promise<void> {
  const cases = UNDER_CASES.filter(isChosen)
  if (cases.length === 0) return refuse(titles(UNDER_CASES))
  if (upstreamVersion() === undefined) return refuse('a server of Kubernetes is not on PATH')
  return benchInTurn(other, UNDER_METHOD, (sides, rounds, tell) =>
    compareInTurn(sides, cases, rounds, tell, (side, tellOfSide) =>
      measureUnder(side, cases, tellOfSide),
    ),
  )
}

async function benchNeighbours(other: Contender | undefined): Promise<void> {
  const cases = NEIGHBOUR_CASES.filter(isChosen)
  if (cases.length === 0) return refuse(titles(NEIGHBOUR_CASES))
  const measureMs = (flags.seconds ?? (flags.quick === true ? 1 : NEIGHBOUR_SECONDS)) * 1000
  return benchInTurn(other, NEIGHBOURS_METHOD, (sides, rounds, tell) =>
    compareNeighbours(sides, cases, { rounds, warmMs: measureMs / 4, measureMs }, tell),
  )
}

async function benchLarge(other: Contender | undefined): Promise<void> {
  const usual = flags.quick === true ? [QUICK_LARGE_CASE] : USUAL_LARGE_CASES
  const cases = flags.only === undefined ? usual : LARGE_CASES.filter(isChosen)
  if (cases.length === 0) return refuse(titles(LARGE_CASES))
  return benchInTurn(other, LARGE_METHOD, (sides, rounds, tell) =>
    compareLarge(sides, cases, rounds, tell),
  )
}

/** Runs a benchmark of the store whose sides run one after another, paired or not. */
async function benchInTurn(
  other: Contender | undefined,
  method: string,
  run: (sides: readonly Contender[], rounds: number, tell: Progress) => Promise<BenchResult>,
): Promise<void> {
  if (flags.paired === true)
    return benchPaired(other, NO_ETCD, (sides, tell) => run(sides, 1, tell))
  const sides = chooseSides(other, NO_ETCD)
  if (sides === undefined) return
  const begin = performance.now()
  const result = await run(sides, times.rounds, (text) => progress(text, begin))
  finish(sides, result, showClusterResult(sides, result, method))
}

/** The Kubernetes on PATH, with the command of its store. */
function kubernetesOn(store: Contender | undefined): Contender | undefined {
  const version = store && upstreamVersion()
  if (store === undefined || version === undefined) return undefined
  return { ...store, name: 'kubernetes', version: `${version} on etcd ${store.version}` }
}

async function benchAuthorization(): Promise<void> {
  const begin = performance.now()
  const costs = await measureAuthorization(times, (text) => progress(text, begin))
  if (process.stderr.isTTY) process.stderr.write(CLEAR_LINE)
  process.stdout.write(`${showAuthorization(costs)}\n`)
  if (flags.json !== undefined) writeFileSync(flags.json, `${JSON.stringify(costs)}\n`)
}

async function benchScale(store: Contender | undefined): Promise<void> {
  const size = { nodes: flags.scaleNodes, pods: flags.scalePods }
  const problem = sizeProblem(size)
  if (problem !== undefined) return refuse(problem)
  if (flags.peerBin !== undefined) return benchCluster(scaleBesidePeer(size), store)
  const begin = performance.now()
  const report = scaleReport(await measureScale(size, (text) => progress(text, begin)))
  if (process.stderr.isTTY) process.stderr.write(CLEAR_LINE)
  process.stdout.write(`${showScale(report)}\n`)
  if (flags.json !== undefined) writeFileSync(flags.json, `${JSON.stringify(report)}\n`)
  if (report.marks.some(({ isMet }) => !isMet)) process.exitCode = EXIT_FAILED
}

async function benchStore(other: Contender | undefined): Promise<void> {
  const cases = CASES.filter(isChosen)
  const chosen = flags.quick === true ? cases.filter(({ quick }) => quick) : cases
  if (chosen.length === 0) return refuse(titles(CASES))
  if (chosen.length < cases.length) {
    const count = `${cases.length - chosen.length} of ${cases.length} cases`
    say(
      `--quick leaves out ${count}: start-up, stores of 100,000 keys or more, and cases without a target`,
    )
  }
  if (flags.paired === true) {
    const turns = chooseTurns()
    const isUsual = flags.only === undefined && flags.quick === undefined
    const paired = isUsual ? chosen.filter(({ name }) => PAIRED_CASES.test(name)) : chosen
    return benchPaired(other, NO_ETCD, (sides, tell, reference) =>
      compare(sides, paired, turns, tell, reference),
    )
  }
  const contenders = chooseSides(other, NO_ETCD)
  if (contenders === undefined) return
  const begin = performance.now()
  const result = await compare(contenders, chosen, times, (text) => progress(text, begin))
  finish(contenders, result, showResult(contenders, result))
}

function chooseTurns(): BenchTimes {
  const usual = flags.quick === true ? QUICK_TURNS : TURNS
  return flags.seconds === undefined ? usual : { ...usual, measureMs: flags.seconds * 1000 }
}

async function benchPaired(
  peer: Contender | undefined,
  whyNoPeer: string,
  round: RunRound,
): Promise<void> {
  const sides = choosePairedSides(peer, whyNoPeer)
  if (sides === undefined) return
  const begin = performance.now()
  const rounds = roundsOr(PAIRED_ROUNDS)
  const tell: Progress = (text) => progress(text, begin)
  // The file is written after each round, so that an interrupted run keeps its finished rounds.
  const result = await compareInRounds(sides, rounds, round, tell, (soFar) => {
    if (flags.json !== undefined) writeFileSync(flags.json, pairedJson(sides, soFar))
  })
  if (process.stderr.isTTY) process.stderr.write(CLEAR_LINE)
  process.stdout.write(`${showPaired(sides, result)}\n`)
  if (result.failed.length > 0 || result.pairs.length === 0) process.exitCode = EXIT_FAILED
}

/** This checkout, the other Keelsons, and the peer. Refuses a single side. */
function choosePairedSides(
  peer: Contender | undefined,
  whyNoPeer: string,
): readonly Contender[] | undefined {
  if (flags.side === 'peer') return refuse('--paired compares this checkout: leave out --side peer')
  const sides = [ownSide(), ...(flags.layers === true ? PARTIAL_MEMBERS : [])]
  if (flags.changes === true) sides.push(savingChanges(ownSide()))
  for (const name of flags.against ?? []) {
    const hash = findCommit(name)
    if (hash === undefined) return refuse(`--against: this clone has no commit ${name}`)
    const side = keelsonAt(hash)
    if (side === undefined) return refuse(`--against: commit ${name} could not be built`)
    sides.push(side)
  }
  for (const node of flags.againstNode ?? []) {
    const side = keelsonOn(node)
    if (side === undefined)
      return refuse(`--against-node: ${node} is missing, or cannot run Keelson`)
    sides.push(side)
  }
  const whyNone = flags.side === 'keelson' ? '--side keelson' : whyNoPeer
  if (peer !== undefined && flags.side !== 'keelson') return [...sides, peer]
  if (sides.length > 1) return sides
  return refuse(
    `${whyNone}: --paired has nothing to compare with; add --against COMMIT or --against-node PROGRAM`,
  )
}

function draw(files: readonly string[]): void {
  if (flags.chart === undefined) return refuse('--draw needs --chart')
  try {
    const runs = files.map((file) => JSON.parse(readFileSync(file, 'utf8')) as Charted)
    writeFileSync(flags.chart, chart(runs))
  } catch (error) {
    refuse(`--draw needs files that --json wrote: ${errorText(error)}`)
  }
}

function ownSide(): Contender {
  return withNodeFlags(keelson(), flags.nodeFlags ?? [])
}

function isChosen(one: Titled): boolean {
  return flags.only?.test(title(one)) ?? true
}

/** The sides to measure. Refuses the flags, and returns undefined, if they need a missing side. */
function chooseSides(
  peer: Contender | undefined,
  whyNoPeer: string,
): readonly Contender[] | undefined {
  const ours = flags.side === 'peer' ? undefined : ownSide()
  const sides = [ours, flags.side === 'keelson' ? undefined : peer].filter(
    (side) => side !== undefined,
  )
  const isMissed = peer === undefined && flags.side !== 'keelson'
  const why = isMissed ? whyNoPeer : `--side ${flags.side}`
  if (sides.length === 0) return refuse(`${why}: --side peer has nothing to measure`)
  if (sides.length === 1 && flags.chart !== undefined) {
    return refuse(`${why}: --chart has nothing to compare with`)
  }
  if (isMissed) say(`${why}: measuring Keelson alone`)
  return sides
}

function finish(contenders: readonly Contender[], result: BenchResult, shown: string): void {
  if (process.stderr.isTTY) process.stderr.write(CLEAR_LINE)
  process.stdout.write(`${shown}\n`)
  if (flags.json !== undefined) writeFileSync(flags.json, resultJson(contenders, result))
  if (flags.chart !== undefined) {
    const judged = judge(contenders, result.comparisons)
    writeFileSync(flags.chart, chart([{ servers: contenders, judged }]))
  }
  if (result.failed.length > 0) process.exitCode = EXIT_FAILED
}

/** Shows progress on one overwritten line of a terminal, or else one line per message. */
function progress(text: string, begin: number): void {
  const seconds = Math.round((performance.now() - begin) / 1000)
  const line = `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')} ${text}`
  const { columns, isTTY } = process.stderr
  process.stderr.write(isTTY ? `${CLEAR_LINE}${line.slice(0, columns - 1)}` : `${line}\n`)
}

function say(text: string): void {
  process.stderr.write(`${text}\n`)
}

function refuse(why: string): undefined {
  say(why)
  process.exitCode = EXIT_USAGE
  return undefined
}

function titles(cases: readonly Titled[]): string {
  const among = flags.quick === true ? ' of --quick' : ''
  const head = `no case${among} matches ${flags.only?.source ?? 'these flags'}; the cases are:`
  return [head, ...cases.map((one) => `  ${title(one)}`)].join('\n')
}

/** Checks an output path before the long run, without leaving a new file behind. */
function isWritable(path: string): boolean {
  const isNew = !existsSync(path)
  try {
    closeSync(openSync(path, 'a'))
    if (isNew) rmSync(path)
    return true
  } catch {
    return false
  }
}
