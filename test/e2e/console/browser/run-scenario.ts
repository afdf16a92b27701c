import type { Browser, BrowserContext, Locator, Page } from 'playwright-core'
import type { Test } from 'tap'
import { Namespace } from '../../../../src/kube/api/generated/core.ts'
import type { ConsoleAction } from '../../../../src/console/protocol/index.ts'
import { byLink, ConsoleClient, type CallsClient } from '../../../console/server/console-client.ts'
import { until } from '../../../harness/until.ts'
import type { RunningUp } from '../running-up.ts'
import { launchChromium } from './chromium.ts'

/** How long a locator waits. */
const WAIT_MS = 60_000
/** Runs in each page before its own scripts, and is not subject to its policy. */
const REPORT_VIOLATIONS = `addEventListener('securitypolicyviolation', (event) =>
  reportViolation(event.violatedDirective + ' ' + event.blockedURI))`

/** What a scenario works with. All scenarios share the cluster, and each has a new profile. */
export interface BrowserSession extends RunningUp {
  readonly t: Test
  /** Blank, and not signed in. */
  readonly page: Page
  /** Signs in by a new link, and opens a route such as `/keys?key=a`. */
  readonly signIn: (route?: string) => Promise<void>
  /** Signs in through the form with a token of `newToken`, and opens a route. */
  readonly signInWithToken: (token: string, route?: string) => Promise<void>
  /** Opens a route without reloading the page. */
  readonly open: (route: string) => Promise<void>
}

/** Scenarios by their title. Each leaves all members running. */
export type Scenarios = Readonly<Record<string, (rig: BrowserSession) => Promise<void>>>

/** Undefined if Chromium is not on PATH. */
export async function launchBrowser(t: Test): Promise<Browser | undefined> {
  const browser = await launchChromium()
  t.teardown(() => browser?.close())
  return browser
}

/** Runs a scenario. It fails on an error in the page, a policy violation or a foreign request. */
export async function runScenario(
  t: Test,
  browser: Browser,
  up: RunningUp,
  scenario: Scenarios[string],
): Promise<void> {
  try {
    await withPage(t, browser, up.address, (page) => scenario(rigOf(t, page, up)))
  } finally {
    // The results of actions outlive a browser, and the next scenario has the same user.
    const calls = await ownerCalls(t, up)
    const { items } = calls.start('actions.list')
    const actions = (await until('the actions are listed', () => items[0])) as ConsoleAction[]
    for (const { id } of actions) await calls.start('actions.dismiss', { id }).ended
  }
}

/** Runs some steps on a page of a new profile, with the checks of {@link runScenario}. */
export async function withPage(
  t: Test,
  browser: Browser,
  address: string,
  steps: (page: Page) => Promise<void>,
): Promise<void> {
  const viewport = { width: 1440, height: 900 }
  // Chromium does not know the tests' certificate authority.
  const context = await browser.newContext({ viewport, ignoreHTTPSErrors: true })
  context.setDefaultTimeout(WAIT_MS)
  const faults = await watchForFaults(context, address)
  const page = await context.newPage()
  try {
    await steps(page)
  } catch (error) {
    t.comment(`${page.url()} shows: ${(await page.innerText('body')).slice(0, 2000)}`)
    throw error
  } finally {
    await context.close()
    t.strictSame(faults, [], 'no page error, no policy violation, no request to another origin')
  }
}

/** A session of the administrator, beside the browser's. */
export async function ownerCalls(t: Test, up: RunningUp): Promise<CallsClient> {
  const client = new ConsoleClient(up.address)
  return client.connect(t, (await client.signIn(byLink(await up.newLink()))).token)
}

/** Signs in, and chooses a new namespace. */
export async function enter(
  { kube, page, signIn }: BrowserSession,
  name: string,
  route: string,
): Promise<void> {
  await kube.create(Namespace, { metadata: { name } })
  await signIn(route)
  await page.getByRole('combobox', { name: 'Namespace' }).selectOption(name)
}

/** The card with a title. */
export function card(page: Page, name: string): Locator {
  return page.locator('section', { has: page.getByRole('heading', { name, exact: true }) })
}

function rigOf(t: Test, page: Page, up: RunningUp): BrowserSession {
  const open = async (route: string): Promise<void> => {
    await page.goto(`${up.address}/#${route}`)
  }
  const arrive = async (route: string | undefined): Promise<void> => {
    await page.getByRole('button', { name: 'Sign out' }).waitFor()
    if (route !== undefined) await open(route)
  }
  const signIn: BrowserSession['signIn'] = async (route) => {
    await page.goto(await up.newLink())
    await arrive(route)
  }
  const signInWithToken: BrowserSession['signInWithToken'] = async (token, route) => {
    await open('/')
    await page.getByLabel('Kubernetes token').fill(token)
    await page.keyboard.press('Enter')
    await arrive(route)
  }
  return { ...up, t, page, signIn, signInWithToken, open }
}

async function watchForFaults(context: BrowserContext, address: string): Promise<string[]> {
  const faults: string[] = []
  const checkUrl = (url: string): void => {
    const isOwn = url
      .replace(/^ws/, 'http')
      .replace(/^blob:/, '')
      .startsWith(`${address}/`)
    if (!isOwn && !url.startsWith('data:')) faults.push(`request to ${url}`)
  }
  context.on('weberror', (failure) => faults.push(failure.error().stack ?? failure.error().message))
  context.on('request', (request) => checkUrl(request.url()))
  context.on('page', (page) => page.on('websocket', (socket) => checkUrl(socket.url())))
  await context.exposeFunction('reportViolation', (text: string) => faults.push(`CSP: ${text}`))
  await context.addInitScript(REPORT_VIOLATIONS)
  return faults
}
