// Every command, flag, script and export of the last release still exists.
import { accessSync, constants, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { MAIN } from '../../harness/processes.ts'
import { outputOf, readHelp, wordsOf } from './read-help.ts'
import { RELEASED_FILE, type Released } from './released.ts'
import { compile, newProject } from './releases.ts'

const released = JSON.parse(readFileSync(RELEASED_FILE, 'utf8')) as Released

/** A flag that has gained an optional value still takes the old spellings. */
function isListed(flag: string, flags: readonly string[]): boolean {
  return flags.includes(flag) || flags.includes(`${flag.replace(' <>', '')} []`)
}

/** Whether the parser gets past these flags. The last one stops the command before it runs. */
function areAccepted(command: string, flags: readonly string[]): boolean {
  const args = flags.map((flag) => flag.replace(/ (<>|\[])$/, '=1'))
  const said = outputOf(MAIN, [...wordsOf(command), ...args, '--no-such-flag'])
  return /unknown (option|flag).*no-such-flag/.test(said)
}

test('every released command and flag still exists', (t) => {
  const today = readHelp(MAIN)
  for (const [command, flags] of Object.entries(released.commands)) {
    const listed = today[command]
    if (listed === undefined) {
      t.fail(`keelson ${command} is gone`)
      continue
    }
    const unlisted = flags.filter((flag) => !isListed(flag, listed))
    const areHidden = unlisted.length === 0 || areAccepted(command, unlisted)
    const gone = areHidden ? [] : unlisted.filter((flag) => !areAccepted(command, [flag]))
    t.strictSame(gone, [], `keelson ${command} has its ${flags.length} flags`)
  }
  t.notOk(areAccepted('up', ['--never-released']), 'a missing flag is noticed')
  t.end()
})

test('every released npm script and cluster script still exists', (t) => {
  const { scripts } = JSON.parse(readFileSync('package.json', 'utf8')) as { scripts: object }
  t.strictSame(
    released.npmScripts.filter((name) => !(name in scripts)),
    [],
  )
  for (const name of released.clusterScripts) {
    t.doesNotThrow(() => accessSync(join('cluster-scripts', name), constants.X_OK), name)
  }
  t.end()
})

test('every released import path still exports its values and types', async (t) => {
  for (const path of released.importPaths.filter((each) => !each.endsWith('.json'))) {
    await t.resolves(import(join('keelson', path)), path)
  }
  for (const [path, { values }] of Object.entries(released.exports)) {
    const module = (await import(path)) as object
    t.strictSame(
      values.filter((name) => !(name in module)),
      [],
      `${path} has its ${values.length} values`,
    )
  }
  const project = newProject(t)
  const imports = Object.entries(released.exports).flatMap(([path, { all }], at) =>
    all.map((name) => `import type { ${name} as ${name}_${at} } from '${path}'\n`),
  )
  writeFileSync(join(project, 'names.ts'), imports.join(''))
  t.equal(await compile(t, project, 'names.ts'), '', `${imports.length} names compile`)
})
