import type { Locator, Page } from 'playwright-core'
import { op, prefix } from '../../../../src/client/index.ts'
import { keelson } from '../../../harness/run-keelson.ts'
import { until } from '../../../harness/until.ts'
import { card, enter, type Scenarios } from './run-scenario.ts'

const button = (within: Page | Locator, name: string): Locator =>
  within.getByRole('button', { name, exact: true })
const textbox = (page: Page, name: string): Locator =>
  page.getByRole('textbox', { name, exact: true })
const row = (page: Page, text: string): Locator =>
  page.getByRole('treeitem').filter({ hasText: text })

/** The removed and added lines of a diff, once it has one with `text`. */
async function changedLines(within: Page | Locator, text: string): Promise<string[]> {
  const lines = within.locator('.diff :is(.added, .removed)')
  await lines.filter({ hasText: text }).first().waitFor()
  return (await lines.allInnerTexts()).map((line) => line.replace(/\s+/, ' '))
}

/** The views of members, keys, leases and load. */
export const STORE_SCENARIOS: Scenarios = {
  'a key is found by keyboard and edited, and a conflict loses no text': async (rig) => {
    const { t, page, store, signIn } = rig
    const stored = async () => (await store.get('/edit/app/config'))?.valueText
    await store.put('/edit/app/config', '{"size":1}')
    await store.put('/edit/other', '')
    await signIn('/keys?prefix=/edit/')
    await row(page, 'app/').waitFor()
    await page.getByRole('tree').press('ArrowRight')
    await row(page, 'config').waitFor()
    await page.keyboard.press('ArrowDown')
    await page.keyboard.press('Enter')
    const dialog = page.getByRole('dialog')
    await button(page, 'Edit').click()
    await textbox(page, 'New value').fill('{ "size": 2 }')
    await button(page, 'Review and save').click()
    t.strictSame(await changedLines(dialog, '2'), ['- "size": 1', '+ "size": 2'])
    await button(dialog, 'Save').click()
    await textbox(page, 'Value').getByText('2').waitFor()
    t.equal(await stored(), '{"size":2}')

    await button(page, 'Edit').click()
    await textbox(page, 'New value').fill('{"size":3}')
    await button(page, 'Review and save').click()
    await store.put('/edit/app/config', '{"size":9}')
    await button(dialog, 'Save').click()
    // A closing dialog loses its role before its lines.
    await page.locator('.diff .added', { hasText: '3' }).waitFor({ state: 'detached' })
    t.equal(await stored(), '{"size":9}', 'the other write stands')
    t.strictSame(await changedLines(page, '9'), ['- "size": 2', '+ "size": 9'])
    await row(page, 'other').click()
    await row(page, 'config').click()
    await button(page, 'Review and overwrite').click()
    t.strictSame(await changedLines(dialog, '3'), ['- "size": 9', '+ "size": 3'])
    await button(dialog, 'Save').click()
    await button(page, 'Delete').waitFor()
    t.equal(await stored(), '{"size":3}')
  },

  'history compares versions of a key, and a secret is fetched only when asked for': async (
    rig,
  ) => {
    const { t, page, store, signIn } = rig
    const values = ['first word', 'second word', 'third word']
    for (const value of values) await store.put('/vault/secrets/token', value)
    let received = ''
    page.on('websocket', (socket) => {
      socket.on('framereceived', ({ payload }) => (received += String(payload)))
    })
    const fetched = () => values.filter((value) => received.includes(btoa(value)))
    await signIn('/keys?prefix=/vault/&key=/vault/secrets/token')
    await page.getByRole('tab', { name: 'History' }).click()
    await page.getByText('The key was created here.').waitFor()
    t.strictSame(fetched(), [])
    await button(page, 'Show secret').click()
    t.strictSame(await changedLines(page, 'third'), ['-second word', '+third word'])
    await page.getByLabel('Compare with').selectOption({ index: 2 })
    t.strictSame(await changedLines(page, 'first'), ['-first word', '+third word'])
    t.strictSame(fetched(), values)
  },

  'markup in keys and values stays text, from a new key to its deletion': async (rig) => {
    const { t, page, store, signIn } = rig
    const markup = '<img src=x onerror=alert(1)>'
    const key = Buffer.from(`/markup/${markup}\xff`, 'latin1')
    await signIn('/keys?prefix=/markup/')
    await page.getByText('No keys', { exact: true }).waitFor()
    await button(page, 'New key').click()
    await textbox(page, 'Key').fill(`/markup/${markup}\\xff`)
    await textbox(page, 'Value of the new key').fill(markup)
    await button(page, 'Create').click()
    t.equal(await page.locator('[role=treeitem] .name').innerText(), `${markup}\\xff`)
    t.equal(await textbox(page, 'Value').innerText(), markup)
    t.equal((await store.get(key))?.valueText, markup)
    await button(page, 'Delete').click()
    t.equal(await page.locator('main img').count(), 0)
    await button(page.getByRole('dialog'), 'Delete').click()
    await page.getByText('No keys', { exact: true }).waitFor()
    t.equal(await store.get(key), undefined)
  },

  'the Keys view shows an earlier time, and rewinds a prefix to it after a plan': async (rig) => {
    const { t, page, store, signIn } = rig
    const count = async () => (await store.getPrefix('/shop/items/')).count
    for (let item = 0; item < 30; item++) await store.put(`/shop/items/${item}`, `price ${item}`)
    await store.put('/shop/config', '{"open":true}')
    const { id } = await store.lease.grant(600)
    await store.put('/shop/session', '', { lease: id })
    const time = Date.now()
    await signIn('/keys?prefix=/shop/&key=/shop/config')
    await store.lease.revoke(id)
    await store.delete(prefix('/shop/items/'))
    await store.put('/shop/config', '{"open":false}')
    await textbox(page, 'Value').getByText('false').waitFor()

    await page.getByLabel('Time', { exact: true }).selectOption('As far back as possible')
    await page.getByText('This key did not exist').waitFor()
    await page.getByLabel('Point in time').fill(String(time))
    await textbox(page, 'Value').getByText('true').waitFor()
    t.match(await row(page, 'items/').innerText(), '30')
    t.equal(await button(page, 'Edit').count(), 0)
    await page.getByRole('tab', { name: 'Changes' }).click()
    await page.getByText('and 10 more keys').waitFor()
    t.equal(await page.locator('.key-changes > li').count(), 3, 'the changes since then')

    const dialog = page.getByRole('dialog')
    await button(page, 'Rewind to this time').click()
    await dialog.getByText('30 keys will be created, 1 key will be changed').waitFor()
    await dialog.getByText('/shop/session: its lease has ended').waitFor()
    await dialog.getByText('/shop/config').click()
    t.strictSame(await changedLines(dialog, 'true'), ['- "open": false', '+ "open": true'])
    t.equal(await count(), 0, 'the plan writes nothing')
    await store.put('/shop/config', 'after the plan')
    await button(dialog, 'Rewind').click()
    await page.getByText('/shop/config: it has changed since the plan').waitFor()
    await button(page, 'New key').waitFor()
    t.equal(await count(), 30)
    await page.getByText('and 10 more keys').nth(1).waitFor()

    await button(page, 'Undo').click()
    await dialog.getByText('30 keys will be deleted').waitFor()
    await button(dialog, 'Rewind').click()
    await page.getByText('Rewound 31 keys').waitFor()
    t.equal(await count(), 0)
  },

  'the list of changes shows any bytes as text, and fetches no secret unasked': async (rig) => {
    const { t, page, store, signIn } = rig
    const markup = '<img src=x onerror=alert(1)>'
    const odd = Buffer.concat([Buffer.from(`/odd/${markup}\u202e\n`), Buffer.of(0xff)])
    await store.put('/odd/secrets/token', 'password')
    await store.put(`/odd/${'long'.repeat(10_000)}`, 'x'.repeat(1_000_000))
    await store.put(odd, markup)
    await store.put(odd, Buffer.of(0x1b, 0, 0xfe))
    let received = ''
    page.on('websocket', (socket) => {
      socket.on('framereceived', ({ payload }) => (received += String(payload)))
    })
    await signIn('/keys?prefix=/odd/&tab=changes')
    const newest = page.locator('.key-changes > li').first()
    t.equal(await newest.locator('.key').innerText(), `/odd/${markup}\\xe2\\x80\\xae\\x0a\\xff`)
    t.equal(await newest.locator('.excerpts').innerText(), `${markup} \\x1b\\x00\\xfe`)
    t.match(await newest.locator('header').innerText(), /\d:\d\d:\d\d/)
    await newest.locator('summary').click()
    t.match(await changedLines(newest, '1b 00 fe'), [`-${markup}`.replace(/\s+/, ' ')])
    t.equal(await page.locator('main img').count(), 0)
    t.ok(received.length < 50_000, 'neither the long key nor its value was sent whole')
    t.notMatch(received, new RegExp(`password|${btoa('password')}`))
    await page.getByText('/odd/secrets/token').click()
    await button(page, 'Show secret').click()
    await changedLines(page, 'password')

    await button(newest, 'Show the keys before this').click()
    await row(page, 'onerror').click()
    t.equal(await textbox(page, 'Value').innerText(), markup)
  },

  'a lease shows its keys, and is revoked after a confirmation': async ({
    t,
    page,
    store,
    signIn,
  }) => {
    const { id } = await store.lease.grant(600, { id: 0xabcn })
    await store.put('/leased', '', { lease: id })
    await signIn('/leases?filter=0000abc')
    await page
      .getByRole('table', { name: 'Leases' })
      .getByText(/^9m \d\ds$/)
      .waitFor()
    await page.getByRole('link', { name: '0000000000000abc' }).click()
    await page.getByRole('link', { name: '/leased' }).waitFor()
    await store.put('/leased-since', '', { lease: id })
    await button(page, 'Revoke').click()
    const dialog = page.getByRole('dialog')
    t.match(await dialog.getByText('It has').innerText(), '2 keys')
    await store.put('/leased-unseen', '', { lease: id })
    await button(dialog, 'Revoke').click()
    await dialog.getByText('so it was not revoked').waitFor()
    await dialog.getByText('It has 3 keys').waitFor()
    await button(dialog, 'Revoke').click()
    await page.getByText('No leases').waitFor()
    t.equal(await store.get('/leased'), undefined)
  },

  'the Load view names a busy client and its prefix, and markup stays text': async (rig) => {
    const { t, page, store, signIn } = rig
    const name = '/<img src=x onerror=alert(1)>/'
    for (let at = 0; at < 20; at++) await store.put(`${name}${at}`, Buffer.alloc(100_000))
    await signIn('/load')
    const table = (label: string): Locator => page.getByRole('table', { name: label })
    await table('Clients').getByRole('link', { name: /127\./ }).first().click()
    await table('Connections of').getByRole('link', { name }).first().waitFor()
    await page.setViewportSize({ width: 1280, height: 800 })
    const overflows = await page
      .locator('.table-frame')
      .evaluateAll((frames) => frames.map((one) => one.scrollWidth - one.clientWidth))
    t.strictSame(overflows, [0, 0, 0], 'each table fits its card in a window of 1280 pixels')
    await page.getByRole('tab', { name: 'Last 5 minutes' }).click()
    const chart = page.getByRole('figure', { name: 'Bytes written and sent per second, by prefix' })
    await chart.getByText(name).waitFor()
    t.equal(await page.locator('main img').count(), 0)
    await table('Prefixes').getByRole('link', { name }).click()
    await row(page, '19').waitFor()
    await store.delete(prefix(name))
  },

  // With a namespace chosen, no survey looks at the members, however often it is repeated.
  // It comes after the Load view, whose busy prefix its writes would outweigh.
  'a rewind from the dialog finishes although the page reloads at its first write': async (rig) => {
    const { t, page, store, signIn } = rig
    const total = 15_000
    const keys = prefix('/many/')
    const count = async () => (await store.range(keys, { countOnly: true })).count
    for (let at = 0; at < total; at += 125) {
      const puts = Array.from({ length: 125 }, (_, more) => op.put(`/many/${at + more}`, 'value'))
      await store
        .txn()
        .then(...puts)
        .commit()
    }
    const time = Date.now()
    await signIn('/keys?prefix=/many/')
    await store.delete(keys)
    await page.getByLabel('Time', { exact: true }).selectOption('As far back as possible')
    await page.getByLabel('Point in time').fill(String(time))
    await button(page, 'Rewind to this time').click()
    const dialog = page.getByRole('dialog')
    await dialog.getByText('15,000 keys will be created').waitFor()
    await button(dialog, 'Rewind').click()
    await until('the rewind has begun', async () => (await count()) > 0)
    await page.reload()
    let seen = 0
    await until(
      () => `all keys are back, and not ${seen}`,
      async () => (seen = await count()) === total,
    )
    t.equal(seen, total)
    await page.getByText('Rewound 15,000 keys').waitFor()
    await store.delete(keys)
  },

  'the overview names a killed leader, and forgets it when the member is back': async (rig) => {
    const { t, page, dir } = rig
    await enter(rig, 'leaderless', '/overview')
    const tile = page.locator('.health-tile', { hasText: 'Store' })
    const wrong = card(page, 'What is wrong')
    await tile.getByText('3 healthy').waitFor()
    await wrong.getByText('No finding').waitFor()
    await card(page, 'What the cluster would survive').waitFor()
    const { out } = await keelson(t, ['cluster', 'kill-leader', `--data-dir=${dir}`])
    const name = /killed the leader (\w+)/.exec(out)?.[1]
    const named = `The member ${name} does not answer`
    try {
      await wrong.getByText(named).waitFor()
      await tile.getByText('1 unreachable').waitFor()
      await tile.getByText('2 healthy').waitFor()
      t.notMatch(await wrong.innerText(), 'No finding')
      t.equal(await page.getByText('would survive the loss of any').count(), 0)

      await page.getByRole('combobox', { name: 'Namespace' }).selectOption('')
      await wrong.getByRole('link', { name: /Details and fixes|more$/ }).click()
      await page.getByText('Not checked:').waitFor()
      const finding = page.locator('.finding', { hasText: named })
      t.equal(await finding.count(), 1, "the survey's own finding is not a second one")
      t.match(await finding.innerText(), 'start the member')
      await rig.open('/overview')
    } finally {
      await keelson(t, ['cluster', 'start', `--data-dir=${dir}`])
    }
    await tile.getByText('3 healthy').waitFor()
    await wrong.getByText(named).waitFor({ state: 'hidden' })
    await tile.click()
    await page.getByText('3 of 3 members answering').waitFor()
  },

  "the console shows a new leader after a kill, and the member's recovery, without a reload":
    async (rig) => {
      const { t, page, signIn } = rig
      await signIn('/members')
      const leader = page.locator('.member[data-role=Leader] h2')
      const name = await leader.innerText()
      const member = page.getByRole('region', { name: `Member ${name}` })
      let loads = 0
      page.on('load', () => loads++)
      await button(member, `Kill ${name}`).click()
      try {
        await member.getByText('Unreachable').waitFor()
        t.not(await leader.innerText(), name)
      } finally {
        await button(member, `Start ${name}`).click()
      }
      await member.getByText('Follower').waitFor()
      await page.getByText('3 of 3 members answering').waitFor()
      t.equal(await page.getByRole('figure').locator('canvas').count(), 4, 'the charts are drawn')
      t.equal(loads, 0)
    },
}
