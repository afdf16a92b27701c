import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { tailLog } from '../../../src/kube/node/streams/log-file.ts'
import { temporaryDir } from '../../cluster/processes.ts'

const TIME = '2026-01-01T00:00:00.5Z'

t.test('the tail of a log is limited in lines and in bytes', async (t) => {
  const path = join(temporaryDir(t), '0.log')
  const lines = Array.from({ length: 9000 }, (_, at) => `${TIME} stdout F line ${at}\n`)
  writeFileSync(path, `${lines.join('')}${TIME} stderr P sp\n${TIME} stderr F lit\n${TIME} std`)
  t.equal(await tailLog(path, { lines: 3, bytes: 100 }), 'line 8999\nsplit\n')
  t.equal(await tailLog(path, { lines: 3, bytes: 4 }), 'lit\n')
  t.equal(await tailLog(path, { lines: 0, bytes: 4 }), '')
  t.match(await tailLog(path, { lines: 5002, bytes: 1e6 }), /^line 4000\n/)
  t.match(await tailLog(path, { lines: 1e6, bytes: 1e6 }), /^line 0\n/)
})
