// The tasks that start a cluster of their own print what their pages show.
import { mkdirSync, symlinkSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { test } from 'tap'
import { examplesOf } from '../../docs/examples.ts'
import { needing, openTerminal } from '../manual/terminal.ts'
import { temporaryDir } from '../../harness/processes.ts'

const PROGRAMS_OF_TASKS = {
  'store/first-store': [],
  'store/backups': [],
  'store/key-history': [],
  'store/space': ['jq'],
  'store/load': [],
  'store/moving-from-etcd': ['etcd', 'etcdctl'],
  'cluster/audit-and-encryption': ['kubectl', 'jq'],
  'cluster/manifests': ['kubectl'],
  'cluster/operators-and-tests': ['kubectl'],
}

for (const [task, programs] of Object.entries(PROGRAMS_OF_TASKS)) {
  void test(`the examples of docs/${task}.md work as written`, needing(...programs), async (t) => {
    const project = temporaryDir(t)
    mkdirSync(join(project, 'node_modules'))
    symlinkSync(resolve('.'), join(project, 'node_modules/keelson'))
    symlinkSync(resolve('examples'), join(project, 'examples'))
    await openTerminal(t, project)(examplesOf(`docs/${task}.md`))
  })
}
