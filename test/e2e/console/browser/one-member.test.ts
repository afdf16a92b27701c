import { connect as dial, createServer } from 'node:net'
import { pipeline } from 'node:stream/promises'
import { setTimeout as wait } from 'node:timers/promises'
import { createServer as createTlsServer } from 'node:tls'
import type { Page } from 'playwright-core'
import t, { test, type Test } from 'tap'
import { latin1ToBytes, SILENT_LOG, type Clock } from '../../../../src/base/index.ts'
import { connect, op, prefix } from '../../../../src/client/index.ts'
import type { ConsoleSessionInfo } from '../../../../src/console/protocol/index.ts'
import { ConsoleServer } from '../../../../src/console/server/index.ts'
import { SESSION_MS } from '../../../../src/console/server/session/console-sessions.ts'
import { realClock } from '../../../../src/os/index.ts'
import { method, PermissionType } from '../../../../src/proto/index.ts'
import { bindTcp } from '../../../../src/rpc/index.ts'
import {
  LINK_MINUTES,
  OneTimeConsoleLinks,
} from '../../../../src/console/process/one-time-console-links.ts'
import { ConsoleClient } from '../../../console/server/console-client.ts'
import { makeCertificates } from '../../../harness/certificates.ts'
import { temporaryDir } from '../../../harness/processes.ts'
import { freeAddress } from '../../../harness/store/address.ts'
import { startLoneMember } from '../../../harness/store/lone-member.ts'
import { launchBrowser, withPage } from './run-scenario.ts'

// Chromium before a console in this process, over HTTPS. The test moves the console's clock, and
// slows its writes to the store.

const AUTH = 'etcdserverpb.Auth'
const FOLDER = '/shop/'
const KEYS = 15_000
/** With this delay of each request from its first transaction on, a rewind takes 16 s. */
const SLOW_MS = 2000
const TRANSACTION_BYTES = 8192

const place = await freeAddress()
const [browser, certificates, member] = await Promise.all([
  launchBrowser(t),
  makeCertificates(),
  startLoneMember(t, 'keelson', temporaryDir(t), place, ['--bcrypt-cost=4']),
])
const store = connect({ endpoints: [member.url], login: { user: 'root', password: 'root' } })
t.teardown(() => store.close())

let filledAt = 0
for (let at = 0; at < KEYS; at += 125) {
  const puts = Array.from({ length: 125 }, (_, more) => op.put(`${FOLDER}${at + more}`, 'value'))
  filledAt = (
    await store
      .txn()
      .then(...puts)
      .commit()
  ).revision
}

type Rig = Awaited<ReturnType<typeof startConsole>>

async function startConsole(t: Test) {
  const state = { isSlow: false, skippedMs: 0 }
  const { hostname, port } = new URL(member.url)
  const relay = createServer((near) => {
    const far = dial(Number(port), hostname)
    let sent: Promise<unknown> = Promise.resolve()
    let isWriting = false
    near.on('data', (chunk) => {
      isWriting ||= state.isSlow && chunk.length > TRANSACTION_BYTES
      const due = state.isSlow && isWriting && wait(SLOW_MS)
      sent = Promise.all([sent, due]).then(() => far.write(chunk))
    })
    pipeline(far, near).catch(() => undefined)
  })
  const endpoints = [`http://127.0.0.1:${await bindTcp(relay, '127.0.0.1', 0)}`]
  const clock: Clock = { ...realClock, wallTime: () => realClock.wallTime() + state.skippedMs }
  const { cert, key } = certificates.server
  const listener = createTlsServer({ cert, key }, (socket) => server.accept(socket))
  const address = `https://127.0.0.1:${await bindTcp(listener, '127.0.0.1', 0)}`
  const links = new OneTimeConsoleLinks(address, clock)
  const newServer = () =>
    new ConsoleServer({
      store: async () => ({ endpoints }),
      owner: 'owner',
      redeemLink: (code) => links.redeem(code),
      linkCommand: 'keelson console',
      clock,
      log: SILENT_LOG,
    })
  let server = newServer()
  const restart = (): void => {
    server.close()
    server = newServer()
  }
  t.teardown(() => {
    server.close()
    listener.close()
    relay.close()
  })
  return { t, state, address, restart, newLink: () => links.issue().consoleLink }
}

async function scenario(
  title: string,
  steps: (page: Page, rig: Rig) => Promise<void>,
): Promise<void> {
  if (browser === undefined)
    return void t.pass(title, { skip: 'NOT TESTED: chromium is not on PATH' })
  await test(title, async (t) => {
    const rig = await startConsole(t)
    await withPage(t, browser, rig.address, (page) => steps(page, rig))
  })
}

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true })

/** Deletes the keys, and starts their slow rewind in the page's session, as the dialog does. */
async function startRewind(page: Page, { t, state, address, newLink }: Rig) {
  const { revision: plannedAt } = await store.delete(prefix(FOLDER))
  const answered = page.waitForResponse(`${address}/session`)
  await page.goto(newLink())
  const { token } = (await (await answered).json()) as ConsoleSessionInfo
  await page.getByRole('link', { name: 'Leases' }).click()
  const calls = await new ConsoleClient(address, certificates.ca).connect(t, token)
  state.isSlow = true
  const params = { prefix: FOLDER, revision: filledAt, plannedAt }
  calls.start('actions.start', { type: 'store.rewind', params })
  const action = page.getByRole('article', { name: `Rewind of ${FOLDER}` })
  await action.getByText(/Rewound [1-9][\d,]* of 15,000 keys/).waitFor()
  const count = async () => (await store.range(prefix(FOLDER), { countOnly: true })).count
  const reported = async () =>
    Number(/Rewound ([\d,]+)/.exec(await action.innerText())?.[1]?.replace(',', ''))
  return { action, count, reported }
}

await scenario(
  'a rewind goes on after a reload, and its result survives another',
  async (page, rig) => {
    const { action, count } = await startRewind(page, rig)
    await page.reload()
    await action.getByRole('meter').waitFor()
    rig.state.isSlow = false
    await action.getByText('Rewound 15,000 keys').waitFor()
    rig.t.equal(await count(), KEYS)
    await page.reload()
    await button(page, 'Undo').waitFor()
    await button(page, 'Close').click()
    await action.waitFor({ state: 'detached' })
  },
)

await scenario('Cancel stops a rewind, which tells exactly how far it came', async (page, rig) => {
  const { action, count, reported } = await startRewind(page, rig)
  await button(page, 'Cancel').click()
  await action.getByText(/Cancell(ing|ed)/).waitFor()
  rig.state.isSlow = false
  await action.getByText('Cancelled', { exact: true }).waitFor()
  rig.t.ok((await count()) < KEYS)
  rig.t.equal(await reported(), await count())
  await button(page, 'Undo').waitFor()
})

await scenario(
  'an expired session stops its rewind, and the next session is told',
  async (page, rig) => {
    const { action, count, reported } = await startRewind(page, rig)
    rig.state.skippedMs += SESSION_MS
    await page.reload()
    rig.t.match(await page.getByRole('alert').innerText(), 'The session has ended')
    rig.state.isSlow = false
    await page.goto(rig.newLink())
    await action.getByText('The session that started it has ended').waitFor()
    rig.t.equal(await reported(), await count())
  },
)

await scenario(
  'the browser tells of a rewind that a restart of the console cut off',
  async (page, rig) => {
    const { action } = await startRewind(page, rig)
    rig.restart()
    rig.state.isSlow = false
    await page.getByRole('heading', { name: 'Sign in to Keelson' }).waitFor()
    await page.goto(rig.newLink())
    await action.getByText(/Rewound .* of 15,000 keys.*no longer knows this action/).waitFor()
    await button(page, 'Undo').waitFor()
  },
)

await scenario(
  'an expired link signs nobody in, and says how to get a new one',
  async (page, rig) => {
    const link = rig.newLink()
    rig.state.skippedMs += LINK_MINUTES * 60_000
    await page.goto(link)
    rig.t.match(await page.getByRole('alert').innerText(), /has expired; run keelson console/)
    rig.t.equal(await button(page, 'Sign out').count(), 0)
  },
)

await scenario(
  'a store user opens on its keys, and on the sign-in once its password changes',
  async (page, rig) => {
    const grant = (name: string, key: string, end = '') => {
      const range = { key: latin1ToBytes(key), rangeEnd: latin1ToBytes(end) }
      return store.call(method(AUTH, 'RoleGrantPermission'), {
        name,
        perm: { permType: PermissionType.READ, ...range },
      })
    }
    for (const name of ['root', 'ann']) {
      await store.call(method(AUTH, 'UserAdd'), { name, password: name })
      await store.call(method(AUTH, 'RoleAdd'), { name })
      await store.call(method(AUTH, 'UserGrantRole'), { user: name, role: name })
    }
    await grant('ann', '/one')
    await store.put('/one', 'for ann')
    await store.put('/team/plan', '')
    await store.call(method(AUTH, 'AuthEnable'), {})

    await page.goto(rig.newLink())
    await page.getByRole('link', { name: 'Keys' }).click()
    await page.getByText('The store requires a login').waitFor()
    await button(page, 'Sign out').click()
    await page.getByLabel('Store user').fill('ann')
    await page.getByLabel('Password').fill('ann')
    await page.keyboard.press('Enter')
    await page.getByText('for ann').waitFor()

    await grant('ann', '/team/', '/team0')
    await page.reload()
    await page.getByRole('link', { name: '/team/' }).click()
    await page.getByRole('treeitem', { name: 'plan' }).waitFor()

    await store.call(method(AUTH, 'UserChangePassword'), { name: 'ann', password: 'new' })
    await page.goto(`${rig.address}/#/keys?key=/one`)
    await page.getByRole('heading', { name: 'Sign in to Keelson' }).waitFor()
    rig.t.match(await page.getByRole('alert').innerText(), 'no longer accepts the password')
  },
)
t.end()
