import { test } from 'tap'
import { connect, type KeyValue } from '../../../../src/client/index.ts'
import { until } from '../../../harness/until.ts'
import { present } from '../../../harness/values.ts'
import { freeAddress } from '../../../harness/store/address.ts'
import { startLoneMember } from '../../../harness/store/lone-member.ts'
import { runningCommandOf, startKeelson, temporaryDir } from '../../../harness/processes.ts'
import { ctlTool } from './tools.ts'

test('the lock command waits until a member responds, then runs its program', async (t) => {
  const place = await freeAddress()
  // With the comma that scripts leave behind.
  const endpoints = `--endpoints=${place.url},`
  const args = ['--command-timeout=300ms', 'lock', 'l', '--', 'true']
  const ctl = startKeelson(t, [endpoints, ...args])
  await ctl.says('Nothing listens')
  await startLoneMember(t, 'keelson', temporaryDir(t), place)
  t.equal((await ctl.exited).code, 0)
  t.equal(ctl.stdout, '')
  t.match(ctl.stderr, /^no member has responded yet; still waiting\nHint: Nothing listens .*\n$/)
})

test('the lock command can be interrupted while it waits for a member', async (t) => {
  const { url } = await freeAddress()
  const args = ['--command-timeout=300ms', 'lock', 'l', '--', 'true']
  const { code, err } = await ctlTool(url)({ args, stdin: '', linesMax: 0 })
  t.match({ code, err }, { code: 1, err: /Error: context canceled\n$/ })
})

test('the lock command ends its program and all that it started, if the lock is lost', async (t) => {
  const place = await freeAddress()
  await startLoneMember(t, 'keelson', temporaryDir(t), place)
  await using client = connect({ endpoints: [place.url] })
  const losses = {
    revoked: ({ lease }: KeyValue) => client.lease.revoke(lease),
    deleted: ({ key }: KeyValue) => client.delete(key),
  }
  for (const [name, lose] of Object.entries(losses)) {
    const script = `sh -c 'trap "" TERM; echo $$; exec sleep 600' & wait`
    const ctl = startKeelson(t, [
      `--endpoints=${place.url}`,
      'lock',
      name,
      '--',
      'sh',
      '-c',
      script,
    ])
    const pid = await until('the program runs', () => Number(ctl.stdout))
    await lose(present((await client.getPrefix(name)).kvs[0]))
    t.equal((await ctl.exited).code, 75)
    t.match(ctl.stderr, 'the lock was lost')
    await until('its child has ended', () => runningCommandOf(pid) === '')
  }
})
