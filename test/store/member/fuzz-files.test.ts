import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { createStateMachine } from '../../../src/store/state/apply/index.ts'
import { KeelsonError, UsageError } from '../../../src/base/index.ts'
import { readConfigFile } from '../../../src/store/settings/config-file.ts'
import { randomLog } from '../state/apply/log-entries.ts'
import { applyEntry } from '../state/apply/machine-world.ts'
import { fileOf, restore } from '../snapshot/memory-backup.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { MemoryBackend } from '../state/mvcc/memory-world.ts'
import { fuzz, inputsAt, mutated, random } from '../../harness/fuzzing.ts'
import { MEMBER_SETTINGS } from '../../../src/store/settings/member-settings.ts'

// Files that come from elsewhere: a configuration, and a snapshot that is restored unchecked.

const CONFIG = `
name: m1
data-dir: /tmp/x
listen-client-urls: http://localhost:2379,https://localhost:2380
heartbeat-interval: 100
client-transport-security: &tls
  cert-file: a.pem
  client-cert-auth: true
  auto-tls: false
peer-transport-security: *tls
log-outputs: [stderr, "a b", 'c']
auto-compaction-retention: "1h" # of history
`

void test('a fuzzed config file is either parsed or rejected with a usage error', async (t) => {
  const path = join(temporaryDir(t), 'etcd.yaml')
  const corpus = [Buffer.from(CONFIG), Buffer.from('{"name": "m1", "election-timeout": 1000}')]
  let read = 0
  let refused = 0
  const { slowest, grown } = await fuzz(inputsAt(40), () => {
    // ext4 waits for the disk where a file is written over.
    rmSync(path, { force: true })
    writeFileSync(path, mutated(corpus))
    try {
      readConfigFile(MEMBER_SETTINGS, path)
      read += 1
    } catch (error) {
      if (!(error instanceof UsageError)) throw error
      refused += 1
    }
  })
  t.ok(read > 0 && refused > 0, `${read} were read, ${refused} refused`)
  t.ok(slowest < 2000, `the slowest took ${slowest.toFixed(1)} ms`)
  t.ok(grown < 20 * 1024 * 1024, `${grown} bytes more`)
})

void test('a fuzzed snapshot is either restored or rejected with a KeelsonError', async (t) => {
  const backend = new MemoryBackend()
  const machine = createStateMachine({ backend })
  for (const [at, entry] of randomLog(random, 100).entries()) applyEntry(machine, at + 1, entry)
  const corpus = [Buffer.from(await fileOf(backend))]
  const errors = new Map<string, number>()
  const { slowest, grown } = await fuzz(inputsAt(100), async () => {
    try {
      await restore(mutated(corpus), 0)
    } catch (error) {
      if (!(error instanceof KeelsonError)) throw error
      errors.set(error.code, (errors.get(error.code) ?? 0) + 1)
    }
  })
  t.ok(errors.size > 0, JSON.stringify(Object.fromEntries(errors)))
  t.ok(slowest < 2000, `the slowest took ${slowest.toFixed(1)} ms`)
  t.ok(grown < 20 * 1024 * 1024, `${grown} bytes more`)
})
