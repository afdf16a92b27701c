import { test } from 'tap'
import { lockMachine } from '../../../src/machines/layout/machine-dir.ts'
import { temporaryDir } from '../../harness/processes.ts'

const skip = process.platform !== 'linux' && 'NOT TRIED: it needs Linux'

void test(
  "only one process can hold the lock of a machine's data directory",
  { skip },
  async (t) => {
    const dir = temporaryDir(t)
    await lockMachine(dir)
    await t.rejects(lockMachine(dir), /already runs in/)
    await t.resolves(lockMachine(temporaryDir(t)))
  },
)
