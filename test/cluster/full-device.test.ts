import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { until } from './processes.ts'
import { persistently, startCluster } from './test-cluster.ts'

t.setTimeout(300_000)

const device = mkdtempSync(join(tmpdir(), 'keelson-device-'))
const isMounted = spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=150M', 'log', device]).status === 0
process.once('exit', () => {
  if (isMounted) spawnSync('umount', ['--lazy', device])
  rmdirSync(device)
})
const skip = !isMounted && 'NOT TRIED: it takes root to mount a small file system'

t.test('S31: another program fills the device of --wal-dir', { skip }, async (t) => {
  const cluster = await startCluster(t, 1, ['--wal-dir', device])
  const put = (): Promise<string> =>
    cluster.put(0, 'large', 'x'.repeat(100_000)).then(() => 'done', String)
  await cluster.put(0, 'key', 'value')
  await until('a reserve', () => existsSync(join(device, 'reserve-3')))
  const filling = join(device, 'filling')
  spawnSync('dd', ['if=/dev/zero', `of=${filling}`, 'bs=1M', 'count=150'])
  await until('writes are refused', async () => /database space exceeded/.test(await put()))
  t.equal(await persistently(() => cluster.value(0, 'key')), 'value')
  rmSync(filling)
  await until('writes are taken again', async () => (await put()) === 'done')
})
