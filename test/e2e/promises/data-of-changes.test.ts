// A continuous backup that 0.6.0 wrote restores to any of its points with today's build.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { temporaryDir } from '../../harness/processes.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { freeAddress } from '../../harness/store/address.ts'
import { startLoneMember } from '../../harness/store/lone-member.ts'
import { CHANGES, filesIn, keysOf, restoreAlone, timeBetween } from '../backups/saved-changes.ts'
import { untilSavedAt } from '../backups/saved-changes.ts'
import { clientOf } from '../client/stores.ts'
import { mainOf, needsRelease } from './releases.ts'

for (const form of ['plain', 'encrypted']) {
  void test(`the ${form} continuous backup of 0.6.0 restores`, needsRelease('0.6.0'), async (t) => {
    const dir = temporaryDir(t)
    const place = join(dir, 'backups')
    const password = join(dir, 'password')
    writeFileSync(password, 'correct horse\n')
    const flags = [`--backup-to=${place}`, '--backup-changes=100ms']
    const source: string[] = []
    if (form === 'encrypted') {
      flags.push('--backup-encrypt', `--backup-password-file=${password}`)
      source.push(`--password-file=${password}`)
    }
    const dataDir = join(dir, 'data')
    const old = await startLoneMember(t, mainOf('0.6.0'), dataDir, await freeAddress(), flags)
    const client = clientOf(t, { endpoints: [old.url] })
    const untilSaved = () => untilSavedAt(old.url)
    await untilSaved()
    const first = await client.put('a', 'first')
    const { id: lease } = await client.lease.grant(600)
    await client.put('leased', '', { lease })
    await client.auth.addUser('alice', 'secret')
    await untilSaved()
    const then = await timeBetween()
    await client.lease.revoke(lease)
    await client.put('a', 'second')
    await client.put('b', '')
    await untilSaved()
    await old.program.end('SIGKILL')
    t.ok(filesIn(place, CHANGES).length >= 2, 'the writes are in files of changes')

    const restore = async (...to: readonly string[]) =>
      (await restoreAlone(t, place, ...source, ...to)).serve()
    const newest = await restore()
    t.equal(await keysOf(newest), 'a,b')
    t.equal((await newest.get('a'))?.valueText, 'second')
    t.same(await newest.lease.list(), [])
    const middle = await restore(`--to=${then}`)
    t.equal(await keysOf(middle), 'a,leased')
    t.same(await middle.lease.list(), [lease])
    t.same(await middle.auth.users(), ['alice'])
    const early = await restore(`--to=${first.revision}`)
    t.equal(await keysOf(early), 'a')
    t.equal((await early.get('a'))?.valueText, 'first')
    t.match(await keelson(t, ['backup', 'verify', place, ...source]), { code: 0 })
  })
}
