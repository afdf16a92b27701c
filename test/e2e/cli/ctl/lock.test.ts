import { test } from 'tap'
import { freeAddress } from '../../../harness/store/address.ts'
import { startLoneMember } from '../../../harness/store/lone-member.ts'
import { startKeelson, temporaryDir } from '../../../harness/processes.ts'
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
