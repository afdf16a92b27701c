// The story of three machines fails at the right step for each bug that is planted in the build.
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t, { test } from 'tap'
import { runProgram } from '../../../src/os/index.ts'
import { siteObstacle } from '../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { startProgram, temporaryDir } from '../../harness/processes.ts'
import { applyPatch } from '../../verify/mutants/patch.ts'
import { PLANTED_BUGS } from '../../verify/mutants/story-bugs.ts'

const skip = (await siteObstacle(true, true)) ?? false

t.setTimeout(1_400_000)
// Most of their time is a wait for what never happens.
t.jobs = 2

for (const { name, patch, failingStep } of PLANTED_BUGS) {
  void test(`the machines story fails with the planted bug "${name}"`, { skip }, async (t) => {
    const root = temporaryDir(t)
    for (const path of ['package.json', 'cluster-scripts', 'proto', 'src', 'test']) {
      cpSync(path, join(root, path), { recursive: true })
    }
    symlinkSync(resolve('node_modules'), join(root, 'node_modules'))
    const file = join(root, `src/${patch.file}.ts`)
    writeFileSync(file, applyPatch(readFileSync(file, 'utf8'), patch))
    await runProgram([process.execPath, join(root, 'cluster-scripts/build/bundle.mjs')])

    const story = startProgram(t, process.execPath, ['test/e2e/stories/machines.test.ts'], {
      cwd: root,
    })
    t.equal((await story.exited).code, 1)
    const [, step] = /^ {4}not ok \d+ - (.*)/m.exec(story.stdout) ?? []
    t.comment(/^ *not ok(.*\n){0,20}/m.exec(story.stdout)?.[0] ?? story.stderr)
    t.match(step, failingStep)
  })
}
