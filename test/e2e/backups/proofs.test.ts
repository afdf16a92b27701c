// A plain store proves its own backups, and `status` fails for one that was damaged later.
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { keelson } from '../../harness/run-keelson.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { startUp } from '../../harness/up.ts'

void test('status reports scheduled trial restores, and damage that backup verify found', async (t) => {
  const dir = temporaryDir(t)
  const place = join(dir, 'backups')
  const data = join(dir, 'data')
  const schedule = [`--backup-to=${place}`, '--backup-schedule=1s', '--backup-keep=0']
  await startUp(t, data, ['--no-objects', '--members=1', ...schedule])
  const says = (pattern: RegExp): Promise<unknown> => {
    const status = () => keelson(t, ['status', `--data-dir=${data}`])
    return until(`status says ${pattern}`, async () => pattern.test((await status()).out), 120_000)
  }
  await says(/ok +proofs +A backup of the store passed a trial restore/)

  const [name = ''] = readdirSync(place)
    .filter((one) => one.endsWith('.db'))
    .toSorted()
  const bytes = readFileSync(join(place, name))
  bytes.writeUInt8(bytes.readUInt8(5000) ^ 1, 5000)
  writeFileSync(join(place, name), bytes)
  const scratch = join(dir, 'scratch')
  const line = ['backup', 'verify', place, `--data-dir=${data}`, `--scratch=${scratch}`]
  const { code, out, err } = await keelson(t, [...line, '--output=json'])
  t.equal(code, 1)
  t.match(err, `checking the backups in ${place}`)
  t.match(err, /newest backup of the store in this location was taken \S+ ago/)
  t.match(JSON.parse(out), { ok: false, checks: [{ outcome: 'proven' }], damage: [{ file: name }] })
  t.same(readdirSync(scratch), [])
  await says(/failure +proofs .* are damaged/)
  const typo = await keelson(t, ['backup', 'verify', `${place}-typo`, `--data-dir=${data}`])
  t.match(typo, { code: 1, err: /location .*-typo does not exist/ })
  t.notOk(existsSync(`${place}-typo`))
})
