import type { Page } from 'playwright-core'
import type { ConsoleSessionInfo } from '../../../../src/console/protocol/index.ts'
import { ConfigMap, Secret } from '../../../../src/kube/api/generated/core.ts'
import type { Scenarios } from './run-scenario.ts'

const signInHeading = (page: Page) => page.getByRole('heading', { name: 'Sign in to Keelson' })
const signOutButton = (page: Page) => page.getByRole('button', { name: 'Sign out' })

/** Signing in and out. */
export const SESSION_SCENARIOS: Scenarios = {
  'a sign-in link works only once, and signing out ends the session': async ({
    t,
    page,
    address,
    newLink,
  }) => {
    const link = await newLink()
    const answered = page.waitForResponse(`${address}/session`)
    await page.goto(link)
    const { token } = (await (await answered).json()) as ConsoleSessionInfo
    await signOutButton(page).waitFor()
    t.notMatch(page.url(), 'sign-in', 'the code has left the address bar')
    await page.reload()

    const ended = page.waitForResponse((response) => response.request().method() === 'DELETE')
    await signOutButton(page).click()
    await signInHeading(page).waitFor()
    await ended
    const headers = { authorization: `Bearer ${token}` }
    t.equal((await fetch(`${address}/kube/version`, { headers })).status, 401)

    await page.goto(link)
    t.match(await page.getByRole('alert').innerText(), 'has been used')
    t.equal(await signOutButton(page).count(), 0)
  },

  'a user without rights sees nothing that kubectl would refuse': async (rig) => {
    const { t, page, kube, store, newToken, signInWithToken, open } = rig
    const metadata = { namespace: 'default', name: 'classified' }
    await kube.create(Secret, { metadata })
    await kube.create(ConfigMap, { metadata })
    await store.put('classified', '')
    const received: Promise<string>[] = []
    page.on('response', (response) => {
      if (response.url().includes('/kube/')) received.push(response.text().catch(() => ''))
    })
    page.on('websocket', (socket) => {
      socket.on('framereceived', ({ payload }) => received.push(Promise.resolve(String(payload))))
    })
    await signInWithToken(await newToken('nobody'))
    t.equal(await page.getByRole('navigation', { name: 'Store' }).count(), 0, 'no store pages')
    await page.locator('.health-tile', { hasText: 'Nodes' }).waitFor()
    t.equal(await page.locator('.health-tile', { hasText: 'Store' }).count(), 0, 'nor a tile')

    const links = await page.getByRole('navigation').getByRole('link').all()
    const routes = await Promise.all(links.map((link) => link.getAttribute('href')))
    for (const route of routes) {
      await open(route?.slice(1) ?? '')
      await page.locator('main').getByText(/\S/).first().waitFor()
      await page.locator('main .loading').first().waitFor({ state: 'hidden' })
    }
    await open('/why')
    await page
      .getByText(/^Cannot tell whether anything has failed, because .* could not be read/)
      .waitFor()
    await page.getByText('Could not read:').waitFor()
    t.notMatch((await Promise.all(received)).join(), /classified|sim-1|kube-root-ca/)
  },
}
