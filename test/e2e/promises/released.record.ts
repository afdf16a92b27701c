// Records the commands, flags, scripts and exports of the last release, from its build.
import { deepStrictEqual } from 'node:assert'
import { globSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { format, resolveConfig } from 'prettier'
import { readHelp } from './read-help.ts'
import { RELEASED_FILE, type Exported, type Released } from './released.ts'
import { LAST_RELEASE, mainOf, rootOf } from './releases.ts'

/** What the release keeps out of its help, apart from the flags of older etcd versions. */
const HIDDEN = {
  up: ['--objects', '--console'],
  agent: ['--service-proxy', '--dns', '--cgroups'],
}
const OLD_FLAGS = 'dist/src/run/settings/old-flags.js'
/** The import paths whose every name is public, and their modules. */
const PUBLIC = {
  keelson: 'src/client/index',
  'keelson/embed': 'src/embed/index',
  'keelson/kube': 'src/kube/sdk/index',
  'keelson/testing': 'src/testing/index',
  'keelson/proto': 'src/proto/index',
}

const union = (...lists: readonly (readonly string[] | undefined)[]): readonly string[] =>
  [...new Set(lists.flatMap((list) => list ?? []))].toSorted()

/** The names that a source file exports, of types too. */
function namesIn(file: string): readonly string[] {
  const source = readFileSync(file, 'utf8')
  const found = (pattern: RegExp) => [...source.matchAll(pattern)].map(([, text = '']) => text)
  const listed = found(/^export (?:type )?\{([^}]*)\}/gm).flatMap((list) => list.split(','))
  return [
    ...listed.flatMap((entry) => /\w+$/.exec(entry.trim()) ?? []),
    ...found(/^export (?:async )?(?:type|interface|const|class|function|enum) (\w+)/gm),
    ...found(/^export (?:type )?\* from '(.+)'/gm).flatMap((path) =>
      namesIn(join(dirname(file), path)),
    ),
  ]
}

const root = rootOf(LAST_RELEASE)
const old = (await import(join(root, OLD_FLAGS))) as { OLD_FLAGS: object }
const server = Object.keys(old.OLD_FLAGS).map((name) => `--${name} []`)
const commands: Record<string, readonly string[]> = {}
for (const some of [readHelp(mainOf(LAST_RELEASE)), HIDDEN, { server }]) {
  for (const [name, flags] of Object.entries(some)) commands[name] = union(commands[name], flags)
}
const exports: Record<string, Exported> = {}
for (const [path, module] of Object.entries(PUBLIC)) {
  const values = Object.keys((await import(join(root, `dist/${module}.js`))) as object)
  exports[path] = { values: union(values), all: union(namesIn(join(root, `${module}.ts`))) }
}
const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
const scripts = readdirSync(join(root, 'cluster-scripts')).filter((name) => name.endsWith('.sh'))
const manual = globSync(['README.md', 'docs/performance.md', 'docs/{store,cluster}/**/*.md'], {
  cwd: root,
})
  .map((page) => readFileSync(join(root, page), 'utf8'))
  .join('\n')

const released: Released = {
  commands,
  npmScripts: union(manual.match(/(?<=npm run )\w[\w:]*/g) ?? []),
  clusterScripts: union(scripts),
  importPaths: union(Object.keys(manifest.exports).filter((path) => !path.startsWith('./dist/'))),
  exports,
}
if (process.env['RECORD_CHECK'] === '1') {
  deepStrictEqual(JSON.parse(readFileSync(RELEASED_FILE, 'utf8')), released)
} else {
  const options = { ...(await resolveConfig(RELEASED_FILE)), parser: 'json' }
  writeFileSync(RELEASED_FILE, await format(JSON.stringify(released), options))
}
