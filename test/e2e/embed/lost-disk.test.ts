import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { temporaryDir } from '../../harness/processes.ts'
import { freeAddresses } from '../../harness/store/address.ts'
import { eventually } from '../../harness/until.ts'
import { present } from '../../harness/values.ts'
import { embedIn } from './embedding.ts'

const flags = { 'strict-reconfig-check': false }

void test('a first copy without its directory is refused, and the advice brings it back', async (t) => {
  const dir = temporaryDir(t)
  const [a = '', b = '', c = ''] = (await freeAddresses(['a', 'b', 'c'])).map(({ peer }) => peer)
  const start = (name: string, options: object) =>
    embedIn(t, { dataDir: join(dir, name), name, flags, ...options })
  const first = await start('a', { peerUrl: a })
  await first.put('k', 'v')
  await first.membership.add([b])
  const second = await start('b', { join: true, cluster: { a, b } })
  await first.membership.add([c])
  await start('c', { join: true, cluster: { a, b, c } })
  await first.close()
  rmSync(join(dir, 'a'), { recursive: true })

  // On a busy host the others may call late. The copy then stops at once, with the same code.
  const error = await start('a', { peerUrl: a }).then(
    ({ stopped }) => stopped,
    (cause) => cause,
  )
  t.match(error, { code: 'cannotJoin', message: `store.membership.add(["${a}"])` })
  t.notMatch(error.message, 'member rejoin')
  rmSync(join(dir, 'a'), { recursive: true })

  const members = await eventually('a quorum', () => second.members())
  await second.membership.remove(present(members.find(({ name }) => name === 'a')).id)
  await second.membership.add([a])
  const back = await eventually('it joins', () => start('a', { peerUrl: a }))
  t.equal((await back.get('k'))?.valueText, 'v')
})

void test('an empty copy among the members of another cluster fails instead of waiting', async (t) => {
  const dir = temporaryDir(t)
  const [a = '', b = '', c = ''] = (await freeAddresses(['a', 'b', 'c'])).map(({ peer }) => peer)
  const start = (name: string, token: string) => {
    const options = { cluster: { a, b, c }, flags: { 'initial-cluster-token': token } }
    return embedIn(t, { dataDir: join(dir, name), name, ...options })
  }
  await Promise.all([start('a', 'one'), start('b', 'one')])
  await t.rejects(start('c', 'two'), { code: 'cannotJoin', message: /belong to another cluster/ })
  await t.resolves(start('c', 'one'), 'the refusal has left nothing in its directory')
})

void test('an empty copy of a cluster of two is told that the other has no majority', async (t) => {
  const dir = temporaryDir(t)
  const [a = '', b = ''] = (await freeAddresses(['a', 'b'])).map(({ peer }) => peer)
  const first = await embedIn(t, { dataDir: join(dir, 'a'), name: 'a', peerUrl: a, flags })
  await first.membership.add([b])
  const options = { dataDir: join(dir, 'b'), name: 'b', join: true, cluster: { a, b } }
  await (await embedIn(t, options)).close()
  rmSync(options.dataDir, { recursive: true })
  await t.rejects(embedIn(t, options), {
    code: 'cannotJoin',
    message: /run before.*keelson recover/,
  })
})
