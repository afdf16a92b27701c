// Prepares a checkout: installs missing packages, compiles and bundles. Progress goes to stderr, so
// that stdout belongs to the command that runs next.
//
//   setup.mjs          source and tests, type-checked
//   setup.mjs source   the source alone, type-checked and with declarations: what the package holds
//   setup.mjs run      only what running needs; a fresh clone gets no test tools and no type check
//   setup.mjs edited   only the files that were edited since the last build, with no type check
//
// With --warm it also warms the code caches, for which it runs a cluster for a moment.
import { spawnSync } from 'node:child_process'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { fileURLToPath } from 'node:url'
import {
  deleteOutputsOf,
  editedFiles,
  forgetBuildsOf,
  removedFiles,
  writeProjectOf,
} from './edited-files.mjs'

const root = fileURLToPath(new URL('../..', import.meta.url))

/** The devDependencies that compile and bundle, and those that the console's page is built from. */
const FOR_BUILDING =
  /^(rolldown|typescript|preact|uplot|diff|@(preact|xterm|codemirror|lezer)\/.*)$/
/** Names the code cache of the entry that was last warmed. */
const WARMED = 'dist/warmed'
const TSC = `${root}node_modules/typescript/bin/tsc`
const TRANSPILE_INFO = 'transpile.tsbuildinfo'

function fail(message, status = 1) {
  process.stderr.write(`${message}\n`)
  process.exit(status)
}

function run(what, command, args) {
  process.stderr.write(`${what} ...\n`)
  const { status, error } = spawnSync(command, args, { cwd: root, stdio: ['ignore', 2, 2] })
  if (status !== 0) fail(`${what} failed${error ? `: ${error.message}` : ''}`, status ?? 1)
}

function readJson(path) {
  return JSON.parse(readFileSync(root + path, 'utf8'))
}

/**
 * Whether the lock file's packages are installed in their versions: all, or those for running.
 * npm writes its hidden lock file last, so an interrupted installation does not count.
 */
function isInstalled(all) {
  if (!existsSync(`${root}node_modules/.package-lock.json`)) return false
  const installed = readJson('node_modules/.package-lock.json').packages
  const isBuildTool = (path) => FOR_BUILDING.test(path.slice('node_modules/'.length))
  return Object.entries(readJson('package-lock.json').packages).every(([path, entry]) => {
    const isOptional = path === '' || entry.optional || entry.devOptional
    const isNeeded = !isOptional && (all || !entry.dev || isBuildTool(path))
    return !isNeeded || installed[path]?.version === entry.version
  })
}

/** No install scripts are needed: the native packages ship prebuilt binaries. */
function npmCi(folder) {
  // These override what an enclosing `npm pack --dry-run` or `npm install --global` passes down.
  const here = [`--prefix=${folder}`, '--global=false', '--dry-run=false', '--include=dev']
  const quiet = ['--no-audit', '--no-fund', '--loglevel=error']
  run('installing packages', 'npm', ['ci', '--ignore-scripts', ...here, ...quiet])
}

/** npm cannot select devDependencies, so this installs from a manifest that lists fewer. */
function installForRunning() {
  const staging = `${root}.cache/install`
  const manifest = readJson('package.json')
  const tools = Object.entries(manifest.devDependencies).filter(([name]) => FOR_BUILDING.test(name))
  mkdirSync(staging, { recursive: true })
  const reduced = { ...manifest, devDependencies: Object.fromEntries(tools) }
  writeFileSync(`${staging}/package.json`, JSON.stringify(reduced))
  copyFileSync(`${root}package-lock.json`, `${staging}/package-lock.json`)
  npmCi(staging)
  rmSync(`${root}node_modules`, { recursive: true, force: true })
  renameSync(`${staging}/node_modules`, `${root}node_modules`)
  rmSync(staging, { recursive: true })
}

function compile(...projects) {
  // Transpiling and building write the same files, so each invalidates the other's record of them.
  const isTranspiling = projects.includes('tsconfig.transpile.json')
  mkdirSync(`${root}dist/build`, { recursive: true })
  for (const name of readdirSync(`${root}dist/build`)) {
    if ((name === TRANSPILE_INFO) !== isTranspiling) rmSync(`${root}dist/build/${name}`)
  }
  run('building', process.execPath, [TSC, '-b', ...projects])
}

function compileEdited() {
  const edited = editedFiles(root)
  const files = [...edited, ...removedFiles(root)]
  forgetBuildsOf(root, files)
  deleteOutputsOf(root, files)
  // A bundle counts as outdated if any record in this folder is newer.
  if (files.some((file) => file.startsWith('src/'))) writeFileSync(`${root}dist/build/edited`, '')
  if (edited.length === 0) return
  // After a syntax error the compiler writes its guess, which the next run must not take for current.
  const deleteGuesses = () => deleteOutputsOf(root, edited)
  process.once('exit', deleteGuesses)
  run('compiling the edited files', process.execPath, [TSC, '-p', writeProjectOf(root, edited)])
  process.off('exit', deleteGuesses)
}

const changedAt = (path) => statSync(root + path, { throwIfNoEntry: false })?.mtimeMs ?? 0

/** The code cache of the bundle's entry. Each version of Node needs code caches of its own. */
async function entryCache() {
  const { codeCacheOf } = await import('../../dist/src/cli/bundle.js')
  return codeCacheOf(`dist/bundle/${readFileSync(`${root}dist/bundle/entry`, 'utf8')}`)
}

async function bundle() {
  const { isBundled } = await import('../../dist/src/cli/bundle.js')
  const styles = 'src/console/page/styles/'
  const sheets = readdirSync(root + styles).map((name) => styles + name)
  // The bundle contains packages and style sheets too, which the compiler does not see.
  const inputs = ['node_modules/.package-lock.json', ...sheets]
  const isCurrent =
    isBundled() &&
    existsSync(root + (await entryCache())) &&
    inputs.every((path) => changedAt(path) < changedAt('dist/bundle/entry'))
  if (!isCurrent) run('bundling', process.execPath, [`${root}cluster-scripts/build/bundle.mjs`])
}

async function warm() {
  const cache = await entryCache()
  const isAfterBundle = changedAt(WARMED) > changedAt('dist/bundle/entry')
  if (isAfterBundle && readFileSync(root + WARMED, 'utf8') === cache) return
  const script = [`${root}cluster-scripts/build/warm-caches.mjs`, root]
  if (
    spawnSync(process.execPath, script, { stdio: ['ignore', 'ignore', 'inherit'] }).status !== 0
  ) {
    console.error('no test cluster could run here, so servers will take a quarter longer to start')
  }
  // Also after a failure, which would otherwise delay every start.
  writeFileSync(root + WARMED, cache)
}

if (Number.parseInt(process.versions.node) < 26) {
  fail(`keelson needs Node 26 or newer; this is ${process.versions.node}`)
}
const args = process.argv.slice(2)
const [goal = 'all'] = args.filter((arg) => arg !== '--warm')
if (!['all', 'source', 'run', 'edited'].includes(goal))
  fail('usage: setup.mjs [source | run | edited] [--warm]', 2)

const hasAllPackages = isInstalled(true)
// `npx keelson` in a clone runs the prepare script. It must not replace the packages of a cluster
// that `npm run up` has started.
const isForRunning = goal === 'run' || (goal === 'source' && process.env.npm_command === 'exec')
if (isForRunning && !hasAllPackages) {
  if (!isInstalled(false)) installForRunning()
  compile('tsconfig.transpile.json')
} else if (goal === 'edited' && hasAllPackages && existsSync(`${root}dist/test`)) {
  compileEdited()
} else {
  if (!hasAllPackages) npmCi(root)
  compile(...(goal === 'all' || goal === 'edited' ? ['.'] : ['src', 'src/console/page']))
}
await bundle()
if (args.includes('--warm')) await warm()
