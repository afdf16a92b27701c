import { join } from 'node:path'
import { test } from 'tap'
import { ConfigMap } from '../../../src/kube/api/generated/core.ts'
import { findProgram } from '../../../src/os/index.ts'
import { keelson, Stack } from '../../harness/index.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { present } from '../../harness/values.ts'
import { loseDisks, restoreAlone, restoreMembers } from './saved-changes.ts'

const skip = findProgram('kube-apiserver') === undefined && 'NOT TRIED: there is no kube-apiserver'
void test('a running kube-apiserver goes on after its store is restored', { skip }, async (t) => {
  const place = join(temporaryDir(t), 'backups')
  const upstreamApiOn = keelson(`--backup-to=${place}`, '--backup-changes=500ms')
  const stack = await Stack.start({ upstreamApiOn, members: 3, controllers: 'none' })
  t.teardown(() => stack.stop())
  const { client } = await stack.connect('test')
  const create = (name: string) => {
    return client.create(ConfigMap, { metadata: { namespace: 'default', name } })
  }
  const names = async () => {
    const cached = '/api/v1/namespaces/default/configmaps?resourceVersion=0'
    const { items } = (await client.api.call('GET', cached)) as unknown as { items: ConfigMap[] }
    return items.map(({ metadata }) => metadata.name)
  }
  await create('wanted')
  const to = new Date(Date.now() + 50).toISOString()
  await until('that time has passed', () => Date.now() > Date.parse(to) + 50)
  await create('unwanted')
  const { members } = present(stack.store)
  await until('the backup has both', async () => {
    const { code, err } = await restoreAlone(t, place, `--to=${to}`)
    // A backup that ends before that time is restored too, with this warning.
    return code === 0 && !err.includes('any later ones were not saved')
  })
  await loseDisks(members)
  await restoreMembers(t, members, [place, `--to=${to}`])
  await until('it takes writes', () => create('later').catch(() => undefined))
  let shown = ''
  await until(
    () => `its cache shows the restored store, and not ${shown}`,
    async () => (shown = await names().then(String, String)) === 'later,wanted',
  )
  t.same(await names(), ['later', 'wanted'])
})
