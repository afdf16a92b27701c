// The page on the move from k3s prints what it shows.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { quote } from '../../../src/base/index.ts'
import { DISK_FLAGS } from '../../harness/machines.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { MAIN } from '../../harness/processes.ts'
import { examplesOf, readerOf } from '../../docs/examples.ts'
import { outcomeOf } from '../manual/machine-terminal.ts'
import { startK3s } from './old/k3s.ts'
import { PROGRAMS, Shop } from './shop.ts'

void test(
  'the commands in moving-from-k3s.md print what the page shows',
  await needsNodes('kine', ...PROGRAMS),
  async (t) => {
    const cluster = await startK3s('sqlite', ['server'])
    t.teardown(cluster.stop)
    const { server } = cluster
    await Shop.install(cluster)
    const keelson = `#!/bin/sh
[ "$2" = back ] || set -- "$@" ${quote(...DISK_FLAGS)}
exec ${quote(process.execPath, MAIN)} "$@" 2>&1
`
    writeFileSync(join(server.machine.dir, 'bin/keelson'), keelson, { mode: 0o755 })
    const terminal = (script: string) => server.shell(`export HOME=/run/admin\n${script}`)
    const follow = readerOf(t, (script) => outcomeOf(terminal, script))
    await follow(examplesOf('docs/cluster/moving-from-k3s.md'))
  },
)
