import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { test, type Test } from 'tap'
import { method } from '../../../src/proto/index.ts'
import { freeAddress, freeAddresses, type MemberAddress } from '../../harness/store/address.ts'
import { launchLoneMember, startLoneMember } from '../../harness/store/lone-member.ts'
import { MAIN, occupy, temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'

// What the scripts of Bitnami's etcd image expect of the `etcd` script in the docs. They start it
// on trial, read its log until one of these texts appears, and stop what `pgrep -f ^etcd` finds.
// After any text but the first they erase the data directory, and add the member again.
const IS_MEMBER = 'established TCP streaming connection with remote peer'
const IS_REMOVED = 'the member has been permanently removed from the cluster'
const IS_FOREIGN = '"error":"cluster ID mismatch"'
const HAS_FAILED = '"level":"fatal"'

const dir = temporaryDir(t)
const etcd = join(dir, 'etcd')
const [script = ''] =
  /#!\/bin\/sh\n[^`]*keelson server "\$@"\n/.exec(
    readFileSync('docs/store/reference/moving-from-etcd.md', 'utf8'),
  ) ?? []
writeFileSync(etcd, script, { mode: 0o755 })
writeFileSync(join(dir, 'keelson'), `#!/bin/sh\nexec '${process.execPath}' '${MAIN}' "$@"\n`, {
  mode: 0o755,
})
process.env['PATH'] = `${dir}:${process.env['PATH']}`

async function trial(t: Test, place: MemberAddress): Promise<readonly string[]> {
  const program = launchLoneMember(t, etcd, join(dir, place.name), place)
  const said = (): string[] =>
    [IS_MEMBER, IS_REMOVED, IS_FOREIGN, HAS_FAILED].filter((text) => program.stderr.includes(text))
  await until('a line that ends the trial', () => said().length > 0)
  await program.stop()
  return said()
}

test("pgrep -f ^etcd finds a member that the docs' etcd wrapper script started", async (t) => {
  const { program } = await startLoneMember(t, etcd, join(dir, 'lone'), await freeAddress())
  const found = execFileSync('pgrep', ['-P', `${process.pid},${program.pid}`, '-f', '^etcd'])
  t.equal(String(found), `${program.pid}\n`)
})

test("the log has the etcd messages that Bitnami's start scripts use to check membership", async (t) => {
  const [a, b, c] = (await freeAddresses(['a', 'b', 'c'])) as [
    MemberAddress,
    MemberAddress,
    MemberAddress,
  ]
  const start = (place: MemberAddress) =>
    startLoneMember(t, etcd, join(dir, place.name), place, ['--strict-reconfig-check=false'])
  const [first, second, third] = await Promise.all([start(a), start(b), start(c)])
  const { header } = await third.channel.unary(method('etcdserverpb.Maintenance', 'Status'), {})
  await third.program.stop()
  t.strictSame(await trial(t, c), [IS_MEMBER])
  t.strictSame(await trial(t, { ...c, peer: await occupy(t) }), [HAS_FAILED])

  const ID = header?.memberId ?? 0n
  await first.channel.unary(method('etcdserverpb.Cluster', 'MemberRemove'), { ID })
  t.strictSame(await trial(t, c), [IS_REMOVED])

  await second.program.stop()
  await first.program.stop()
  await start({ ...a, name: 'new', cluster: `new=${a.peer}` })
  t.strictSame(await trial(t, b), [IS_FOREIGN])
})
