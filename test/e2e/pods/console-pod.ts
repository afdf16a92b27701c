import type { Page } from 'playwright-core'
import type { Test } from 'tap'
import { ReplicaSet } from '../../../src/kube/api/generated/apps.ts'
import type { ConsoleLink } from '../../../src/console/process/one-time-console-links.ts'
import { ask } from '../../../src/rpc/json-socket/index.ts'
import type { PodCluster } from '../../harness/index.ts'
import { launchBrowser } from '../console/browser/run-scenario.ts'
import { until } from '../../harness/until.ts'
import { IDLE, shell, type PodBox } from './pod-box.ts'
import { openBox } from './run-scenarios.ts'

export const CONSOLE_POD = 'the console shows a real log as text, and has a terminal'

const MARKUP = '<img src=x onerror=alert(1)> <b>bold</b>'
const TALK = `echo '${MARKUP}'; printf '\\033[31mred\\033[0m\\n'; seq 200; ${IDLE}`

/** Reads a container's log and uses its terminal in Chromium, on a cluster of `keelson up`. */
export async function checkConsolePod(t: Test, cluster: PodCluster): Promise<void> {
  const browser = await launchBrowser(t)
  if (browser === undefined) return void t.pass('', { skip: 'NOT TRIED: there is no chromium' })
  const box = await openBox(t, 'console', cluster)
  const containers = [shell(TALK), shell(`echo beside; ${IDLE}`, { name: 'side' })]
  const [page] = await Promise.all([browser.newPage(), box.start('talker', { containers })])
  page.on('pageerror', (error) => t.error(error))
  const reply = await ask(`${cluster.dir}/control.sock`, { command: 'console' })
  const { consoleLink } = (reply?.result ?? {}) as ConsoleLink
  await page.goto(consoleLink)
  await page.getByRole('button', { name: 'Sign out' }).waitFor()
  const route = '#/object?apiVersion=v1&kind=Pod&namespace=console&name=talker&tab=logs'
  await page.goto(new URL(route, consoleLink).href)
  await checkLog(t, page, box)
  await checkTerminal(t, page)
  await checkWorkloadLog(t, page, box)
}

/** A ReplicaSet adopts the running pod, and then starts a second one. */
async function checkWorkloadLog(t: Test, page: Page, box: PodBox): Promise<void> {
  const labels = { app: 'talker' }
  const template = { metadata: { labels }, spec: { containers: [shell(`echo turn 2; ${IDLE}`)] } }
  const { metadata } = await box.client.create(ReplicaSet, {
    metadata: { namespace: box.namespace, name: 'all' },
    spec: { replicas: 1, selector: { matchLabels: labels }, template },
  })
  const route = '#/object?apiVersion=apps/v1&kind=ReplicaSet&namespace=console&name=all&tab=logs'
  await page.goto(new URL(route, page.url()).href)
  const log = page.getByRole('log')
  await box.sh('talker', 'echo turn 1 >/proc/1/fd/1')
  await log.getByText('turn 1').waitFor()
  await box.client.patch(ReplicaSet, metadata, { spec: { replicas: 2 } })
  await log.getByText('turn 2').waitFor()
  await box.sh('talker', 'echo turn 3 >/proc/1/fd/1')
  await log.getByText('turn 3').waitFor()
  const lines = await log.getByText('turn').allTextContents()
  t.match(lines.join(), /^talker\/main turn 1,all-\w+ turn 2,talker\/main turn 3$/)
  await page.getByLabel('Container').selectOption('side')
  await page.getByRole('heading', { name: 'Log: 1 line' }).waitFor()
}

async function checkLog(t: Test, page: Page, box: PodBox): Promise<void> {
  const log = page.getByRole('log')
  await log.getByText('200', { exact: true }).waitFor()
  await box.sh('talker', 'echo followed >/proc/1/fd/1')
  await log.getByText('followed').waitFor()
  const search = page.getByLabel('Search the log')
  await search.fill('r')
  await log.getByText(MARKUP).waitFor()
  t.same(await log.locator('pre').allTextContents(), [MARKUP, '␛[31mred␛[0m'])
  t.equal(await log.locator('img, b').count(), 0)
  await search.fill('')
  await page.getByLabel('Container').selectOption('side')
  await log.getByText('beside').waitFor()
  await page.getByLabel('Previous run').check()
  await page.getByText(/previous terminated container "side".* not found/).waitFor()
}

async function checkTerminal(t: Test, page: Page): Promise<void> {
  const screen = page.locator('.xterm-rows')
  const enter = (line: string) => page.locator('.xterm textarea').pressSequentially(`${line}\n`)
  const columns = async (mark: string): Promise<number> => {
    await enter(`echo ${mark}$(busybox stty size)`)
    const answer = await screen.getByText(new RegExp(`${mark}\\d+\\s\\d+`)).innerText()
    return Number(answer.trim().split(/\s/)[1])
  }
  await page.getByRole('tab', { name: 'Terminal' }).click()
  await page.getByRole('button', { name: 'Open a shell' }).click()
  await enter('echo $((6 * 7)) in $(hostname)')
  await screen.getByText('42 in talker').waitFor()
  const wide = await columns('wide')
  await page.setViewportSize({ width: 900, height: 700 })
  // The page's policy forbids the `eval` with which `waitForFunction` polls.
  const width = async () => (await page.locator('.xterm-screen').boundingBox())?.width ?? Infinity
  await until('the terminal is narrow', async () => (await width()) < 700)
  t.ok((await columns('narrow')) < wide, `the shell has fewer than its first ${wide} columns`)

  await page.keyboard.press('Shift+Tab')
  t.equal(await page.locator(':focus').innerText(), 'Disconnect', 'the keyboard can leave')
  await enter('exit 3')
  await page.getByText(/The shell has ended.*3/).waitFor()
}
