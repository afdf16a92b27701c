// A store that 0.5.0 has filled by a move from etcd, and that was killed, opens whole.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { method } from '../../../src/proto/index.ts'
import { freeAddress } from '../../harness/store/address.ts'
import { startLoneMember } from '../../harness/store/lone-member.ts'
import { clientOf } from '../client/stores.ts'
import { contentOf } from '../move/set-up.ts'
import { ROOT } from '../move/test-move.ts'
import { unpack } from './old-data.ts'

void test('a member opens a directory of format 6, with all that was moved', async (t) => {
  const { dir, facts } = await unpack(t, '0.5.0-move')
  const data = join(dir, 'data')
  t.match(readFileSync(join(data, 'member/member.json'), 'utf8'), '"format":6')
  const address = await freeAddress()
  const endpoints = [address.url]
  const client = clientOf(t, { endpoints, login: ROOT })

  const first = await startLoneMember(t, 'keelson', data, address)
  t.strictSame(await contentOf(client), facts.content, 'keys, history and leases are the same')
  await first.program.end('SIGKILL')
  const { program } = await startLoneMember(t, 'keelson', data, address)
  t.strictSame(await contentOf(client), facts.content, 'also after the migration and a crash')
  t.notMatch(first.program.stderr + program.stderr, 'damage', 'the log has not rebuilt the state')

  const past = await client.range('k/changed', { revision: facts.compacted })
  t.equal(past.kvs[0]?.valueText, 'old')
  const stranger = clientOf(t, { endpoints, login: { ...ROOT, password: 'x' } })
  await t.rejects(stranger.get('k'), /authentication failed/)
  const { revision } = await client.put('k/next', '')
  t.equal(revision, facts.content.revision + 1)
  const writes = [facts.own, revision].map((one) => ({ revision: one }))
  const { stamps } = await client.call(method('keelson.past.Past', 'Stamps'), { writes })
  const hasTime = stamps.map(({ time }) => time > 0)
  t.strictSame(hasTime, [false, true], 'only the revisions since the upgrade have a time')
})
