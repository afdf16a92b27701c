// What the tests of the continuous backup share.
import { existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import type { Test } from 'tap'
import { connect, prefix, type Client } from '../../../src/client/index.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { freeAddress } from '../../harness/store/address.ts'
import { startLoneMember } from '../../harness/store/lone-member.ts'
import type { Member } from '../../harness/store/member.ts'
import { startStore, type TestStore } from '../../harness/store/test-store.ts'
import { until } from '../../harness/until.ts'
import { text } from '../../harness/values.ts'

/** A metric of a member's backups, without its prefix. */
export async function backupMetric(member: Member, name: string): Promise<number> {
  const page = await (await fetch(`${member.metrics}/metrics`)).text()
  return Number(new RegExp(`^keelson_backup_${name} (.*)$`, 'm').exec(page)?.[1])
}

/** Waits until the leader says that a loss of all disks would lose nothing. */
export async function untilSaved(store: TestStore): Promise<void> {
  await until('all changes are saved', async () => {
    return (await backupMetric(store.member(await store.leader()), 'unsaved_seconds')) === 0
  })
}

/** Like {@link untilSaved}, for the client URL of a lone member. */
export async function untilSavedAt(url: string): Promise<void> {
  await until('all changes are saved', async () => {
    const metrics = await (await fetch(`${url}/metrics`)).text()
    return /^keelson_backup_unsaved_seconds 0$/m.test(metrics)
  })
}

/** Runs `keelson snapshot restore` for a new store of one member. */
export async function restoreAlone(t: Test, place: string, ...flags: readonly string[]) {
  const address = await freeAddress()
  const dataDir = join(temporaryDir(t), 'restored')
  const own = [`--data-dir=${dataDir}`, `--initial-advertise-peer-urls=${address.peer}`]
  const result = await keelson(t, ['snapshot', 'restore', place, ...own, ...flags])
  const serve = async (...more: readonly string[]) => {
    if (result.code !== 0) throw new Error(result.err)
    await startLoneMember(t, 'keelson', dataDir, address, more)
    const client = connect({ endpoints: [address.url] })
    t.teardown(() => client.close())
    return client
  }
  return { ...result, dataDir, serve }
}

/** Kills all members at once, and deletes their data. Resolves with the time of the kill. */
export async function loseDisks(members: readonly Member[]): Promise<number> {
  const time = Date.now()
  await Promise.all(members.map((member) => member.end('SIGKILL')))
  for (const { dataDir } of members) rmSync(dataDir, { recursive: true })
  return time
}

/**
 * Restores each member from the backups, and starts it with its own command line. Resolves with the
 * outputs.
 */
export async function restoreMembers(
  t: Test,
  members: readonly Member[],
  source: readonly string[],
): Promise<readonly string[]> {
  const outputs: string[] = []
  for (const { name, dataDir, peer, cluster } of members) {
    const own = [`--name=${name}`, `--data-dir=${dataDir}`, `--initial-advertise-peer-urls=${peer}`]
    const line = ['snapshot', 'restore', ...source, ...own, `--initial-cluster=${cluster}`]
    const { code, out, err } = await keelson(t, line)
    if (code !== 0) throw new Error(err)
    outputs.push(out)
  }
  for (const member of members) member.launch()
  await Promise.all(members.map((member) => member.ready()))
  return outputs
}

/** Starts one member that saves its changes to a folder. */
export async function startSaving(t: Test, ...flags: readonly string[]) {
  const place = join(temporaryDir(t), 'backups')
  const store = await startStore(t, 1, [`--backup-to=${place}`, '--backup-changes=100ms', ...flags])
  const client = connect({ endpoints: [store.member(0).url] })
  t.teardown(() => client.close())
  await untilSaved(store)
  /** Each call makes one file. */
  const save = async (key: string, value = 'value') => {
    const { revision } = await client.put(key, value)
    await untilSaved(store)
    return revision
  }
  const ctl = (...args: string[]) => keelson(t, [...args, `--endpoints=${store.member(0).url}`])
  return { place, store, client, save, ctl }
}

export function filesIn(place: string, pattern: RegExp): readonly string[] {
  if (!existsSync(place)) return []
  const paths = readdirSync(place, { recursive: true, encoding: 'utf8' })
  return paths
    .filter((path) => pattern.test(path))
    .map((path) => join(place, path))
    .sort()
}

/** The paths of the files with changes. */
export const CHANGES = /\.changes\/\d/

export async function keysOf(client: Client): Promise<string> {
  return (await client.range(prefix(''))).kvs.map(({ key }) => text(key)).join()
}

/** A time that lies between the changes before the call and those after it. */
export async function timeBetween(): Promise<string> {
  await wait(30)
  const time = new Date().toISOString()
  await wait(30)
  return time
}
