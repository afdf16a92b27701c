// Empty machines on which a test follows the pages of docs/cluster.
import { join } from 'node:path'
import type { Test } from 'tap'
import { writeLocalImage } from '../../../src/verify/workloads/local-image.ts'
import { startHosts, type Host } from '../../harness/machines.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { examplesOf, readerOf } from '../../docs/examples.ts'
import { openTerminal, outcomeOf, type Terminal } from './machine-terminal.ts'

const PLACE = '/mnt/backups'
const JOIN = 'keelson join https://...'
const LAGS = 'has not applied the settings'
const PATIENCE_MS = 120_000

export async function startReader(t: Test, names: readonly string[]) {
  const home = temporaryDir(t)
  const place = join(home, 'backups')
  await writeLocalImage(join(home, 'busybox.tar'), { name: 'busybox:1.37' })
  const addHost = await startHosts(t)
  const terminals = new Map<string, Terminal>()
  const hosts = new Map<string, Host>()
  for (const name of names) {
    const host = await addHost(name)
    hosts.set(name, host)
    terminals.set(name, await openTerminal(host, home))
  }
  const run = (host: string, script: string) => outcomeOf(terminals.get(host) as Terminal, script)
  const waitFor = (host: string, script: string) =>
    until(script, async () => (await run(host, script)).code === 0, PATIENCE_MS)

  const printed: string[] = []
  let joinCommand = JOIN
  const type = readerOf(t, async (script, host) => {
    // These checks hold only after a moment, which a person spends on typing them.
    if (script.includes('-- cat ')) await waitFor(host, script)
    if (script.includes('--kubeconfig ann.yaml')) await waitFor(host, `! (${script}\n)`)
    const typed = script.replace(JOIN, joinCommand).replaceAll(PLACE, place)
    let outcome = await run(host, typed)
    // On a busy host, a restart can take longer than `keelson settings` waits.
    if (outcome.stdout.includes(LAGS)) {
      await waitFor(host, `said=$(keelson settings list 2>&1) && ! echo "$said" | grep '${LAGS}'`)
      outcome = await run(host, typed)
    }
    const { code, stdout } = outcome
    printed.push(stdout)
    joinCommand = /^keelson join https.*/m.exec(stdout)?.[0] ?? joinCommand
    return { code, stdout: stdout.replaceAll(place, PLACE) }
  })
  const follow = (page: string, heading?: string) =>
    type(examplesOf(`docs/cluster/${page}.md`, heading))

  const cutPower = (name: string) => (hosts.get(name) as Host).cutPower()
  return { follow, run, waitFor, cutPower, printed }
}
