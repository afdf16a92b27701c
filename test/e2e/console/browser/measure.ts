// `node test/e2e/console/browser/measure.ts idle large`, with TAP_TIMEOUT=0, prints the
// console's figures; see test/bench/README.md. It needs Chromium and a quiet machine.
import { setTimeout as wait } from 'node:timers/promises'
import t, { test } from 'tap'
import { op } from '../../../../src/client/index.ts'
import { Deployment } from '../../../../src/kube/api/generated/apps.ts'
import { cpuMs, withDescendants } from '../../../harness/index.ts'
import { until } from '../../../harness/until.ts'
import { startWithClients } from '../running-up.ts'
import { untilShown } from './chromium.ts'
import { launchBrowser, runScenario, type BrowserSession, type Scenarios } from './run-scenario.ts'

type Scenario = Scenarios[string]

const SETTLE_MS = 120_000
const IDLE_MS = 180_000
const KEYS = 100_000
const KEYS_PER_TXN = 125
const DEPLOYMENTS = 250
const REPLICAS = 20

/** Each route, a text that it shows with its first data, and perhaps one for all data. */
const PAGES: Record<string, readonly [first: RegExp, all?: RegExp]> = {
  '/overview': [/Pods\s+\d/, /Pods\s+5,000\n/],
  '/nodes': [/sim-1\b/],
  '/workloads': [/app-1\b/],
  '/pods': [/app-\d+-/, /5,000 pods\n/],
  '/events': [/app-\d+/, /\d events\n/],
  '/members': [/Leader/],
  '/keys': [/keelson/],
  '/keys?prefix=/flat/': [/key-000001/],
}

/** Scrolls for 120 frames, and resolves with the 95th percentile of their times. */
const SCROLL = `(async () => {
  const scroller = document.querySelector('main .scroller')
  const times = []
  for (let last = performance.now(); scroller && times.length < 120; last += times.at(-1)) {
    scroller.scrollTop += 60
    await new Promise(requestAnimationFrame)
    times.push(performance.now() - last)
  }
  return scroller ? Math.round(times.sort((a, b) => a - b)[114]) + ' ms' : 'none'
})()`

function idleOn(route: string | undefined): Scenario {
  return async ({ t, program, kube, signIn }) => {
    // The control planes start with the first request, and must run in each case.
    await kube.list(Deployment)
    if (route !== undefined) await signIn(route)
    await wait(SETTLE_MS)
    const pids = withDescendants([program.pid])
    const before = cpuMs(pids)
    await wait(IDLE_MS)
    const share = (100 * (cpuMs(pids) - before)) / IDLE_MS
    t.comment(`${route ?? 'no page'}: ${share.toFixed(2)} % of a core`)
  }
}

async function fill({ store, kube }: BrowserSession): Promise<void> {
  for (let first = 0; first < KEYS; first += KEYS_PER_TXN) {
    const puts = Array.from({ length: KEYS_PER_TXN }, (_, at) => {
      return op.put(`/flat/key-${String(first + at).padStart(6, '0')}`, 'value')
    })
    await store
      .txn()
      .then(...puts)
      .commit()
  }
  for (let at = 0; at < DEPLOYMENTS; at++) {
    const labels = { app: `app-${at}` }
    const template = { metadata: { labels }, spec: { containers: [{ name: 'a', image: 'web' }] } }
    const spec = { replicas: REPLICAS, selector: { matchLabels: labels }, template }
    await kube.create(Deployment, { metadata: { namespace: 'default', name: labels.app }, spec })
  }
  const areReady = async (): Promise<boolean> => {
    await wait(2000)
    const { items } = await kube.list(Deployment)
    return items.every(({ status }) => status?.readyReplicas === REPLICAS)
  }
  await until('all pods are ready', areReady, 600_000)
}

async function large(rig: BrowserSession): Promise<void> {
  const { t, page, signIn, open } = rig
  await fill(rig)
  await signIn('/leases')
  for (const [route, [first, all]] of Object.entries(PAGES)) {
    const timesOf = async (act: () => Promise<unknown>): Promise<string> => {
      const began = performance.now()
      const timeOf = async (text: RegExp): Promise<number> => {
        await page.evaluate(untilShown(text))
        return Math.round(performance.now() - began)
      }
      await act()
      let times = `first data ${await timeOf(first)} ms`
      if (all !== undefined) times += `, all ${await timeOf(all)} ms`
      await wait(2000)
      return times
    }
    t.comment(`${route} opened: ${await timesOf(() => open(route))}`)
    t.comment(`${route} reloaded: ${await timesOf(() => page.reload())}`)
    t.comment(`${route} scrolled: frame p95 ${await page.evaluate<string>(SCROLL)}`)
  }
}

function measure(name: string, flags: readonly string[], scenario: Scenario): Promise<unknown> {
  return test(name, { timeout: 0 }, async (t) => {
    const browser = await launchBrowser(t)
    if (browser === undefined) throw new Error('chromium is not on PATH')
    await runScenario(t, browser, await startWithClients(t, flags), scenario)
  })
}

const chosen = process.argv.slice(2)
t.setTimeout(0)
if (chosen.includes('idle')) {
  // Side by side, because a cluster's idle CPU falls for minutes while V8 warms up.
  const routes = [undefined, '/overview', '/members']
  t.jobs = routes.length
  await Promise.all(routes.map((route) => measure('idle', ['--nodes=3'], idleOn(route))))
}
if (chosen.includes('large')) await measure('large', ['--members=1', '--nodes=50'], large)
