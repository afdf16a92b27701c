// Prepares a checkout, so that an npm script works in a fresh clone: installs missing packages, and
// builds dist/ if the source has changed. It checks no types. Progress goes to stderr, so that
// stdout belongs to the command that runs next.
//
//   setup.mjs           for tests and tools
//   setup.mjs run       only what running needs; a fresh clone gets no test tools
//   setup.mjs package   with current declarations: what the package holds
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

const root = fileURLToPath(new URL('../..', import.meta.url))

/** The devDependencies that build, and those that the console's page is built from. */
const FOR_BUILDING = /^(rolldown|preact|uplot|@(preact|xterm|codemirror|lezer)\/.*)$/
/** Names the code cache of the entry that was last warmed. */
const WARMED = 'dist/warmed'
const TSC = `${root}node_modules/typescript/bin/tsc`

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

/**
 * npm cannot select devDependencies, so this installs from a manifest that lists fewer. That takes
 * a first `npm run up` 11 s of CPU instead of 39 s, and 86 MB instead of 457 MB.
 */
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

const changedAt = (path) => statSync(root + path, { throwIfNoEntry: false })?.mtimeMs ?? 0

/** The code cache of the bundle's entry. Each version of Node needs code caches of its own. */
async function entryCache() {
  const { codeCacheOf } = await import('../../dist/src/cli/bundle.js')
  return codeCacheOf(`dist/bundle/${readFileSync(`${root}dist/bundle/entry`, 'utf8')}`)
}

async function isBuilt() {
  const builtAt = changedAt('dist/bundle/entry')
  // A file that is moved into place gets only a new ctime, and a deletion changes its folder's.
  const isOlder = (path) => statSync(root + path).ctimeMs < builtAt
  const isUnchanged = (folder) =>
    ['', ...readdirSync(root + folder, { recursive: true })].every((name) => isOlder(folder + name))
  return (
    changedAt('node_modules/.package-lock.json') < builtAt &&
    ['src/', 'cluster-scripts/build/'].every(isUnchanged) &&
    existsSync(root + (await entryCache()))
  )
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
if (!['all', 'run', 'package'].includes(goal)) fail('usage: setup.mjs [run | package] [--warm]', 2)

// `npx keelson` in a clone runs the prepare script. It must not replace the packages of a cluster
// that `npm run up` has started.
const isForRunning = goal === 'run' || (goal === 'package' && process.env.npm_command === 'exec')
if (isForRunning) {
  if (!isInstalled(false)) installForRunning()
} else {
  if (!isInstalled(true)) npmCi(root)
  // Some tests compile a user's program. `npm run build` and the gate renew the declarations.
  if (goal === 'package' || !existsSync(`${root}dist/src/client/index.d.ts`)) {
    run('writing declarations', process.execPath, [TSC, '--build', '--noCheck', 'src'])
  }
}
if (!(await isBuilt())) {
  run('building', process.execPath, [`${root}cluster-scripts/build/bundle.mjs`])
}
if (args.includes('--warm')) await warm()
