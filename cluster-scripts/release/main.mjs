// `npm run release`: a tarball and a .deb for this machine's architecture, each with its own Node.
//
//   main.mjs [--quick] [DIR]   DIR is artifacts/release by default; --quick compresses less
import { execFileSync, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { licenseText } from './licenses.mjs'
import { copyNode } from './node.mjs'

/** Debian's names for Node's. */
const ARCHITECTURES = { x64: 'amd64', arm64: 'arm64' }

/** Only the Node that will load a code cache can make it. */
const MAKE_CODE_CACHES = `
import { readFileSync, writeFileSync } from 'node:fs'
import { Script } from 'node:vm'
import { codeCacheOf } from './dist/src/cli/bundle.js'
for (const filename of process.argv.slice(1)) {
  const script = new Script(readFileSync(filename, 'utf8'), { filename })
  writeFileSync(codeCacheOf(filename), script.createCachedData())
}`

const here = fileURLToPath(new URL('.', import.meta.url))
const root = resolve(here, '../..')
const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
/** For dpkg, only a tilde makes 0.4.0-dev older than 0.4.0. */
const debVersion = version.replace('-', '~')
const architecture = process.platform === 'linux' ? ARCHITECTURES[process.arch] : undefined

function run(cwd, command, ...args) {
  return execFileSync(command, args, { cwd, encoding: 'utf8', stdio: ['ignore', 'pipe', 2] })
}

function isInstalled(program) {
  return spawnSync(program, ['--version']).status === 0
}

function npm(cwd, ...args) {
  const quiet = ['--prefer-offline', '--no-audit', '--no-fund', '--loglevel=error']
  return run(cwd, 'npm', ...args, `--prefix=${cwd}`, '--ignore-scripts', ...quiet)
}

function checksumLine(dir, file) {
  const hash = createHash('sha256').update(readFileSync(join(dir, file)))
  return `${hash.digest('hex')}  ${file}\n`
}

/** dist/ keeps the output of deleted sources, so this starts from the sources. */
function modules() {
  return readdirSync(join(root, 'src'), { recursive: true })
    .filter((file) => /(?<!\.d)\.ts$/.test(file))
    .filter((file) => !/\/generator\/|^console\/page\/|^verify\/bench\//.test(file))
    .map((file) => `dist/src/${file.replace(/ts$/, 'js')}`)
}

/** dist/bundle keeps the chunks of earlier builds, so this starts from the entry. */
function chunks() {
  const read = (name) => readFileSync(join(root, 'dist/bundle', name), 'utf8')
  const names = new Set([read('entry')])
  for (const name of names) {
    for (const [, other] of read(name).matchAll(/\brequire\(["'`]\.\/([^"'`/]+\.js)["'`]\)/g)) {
      names.add(other)
    }
  }
  return [...names].map((name) => `dist/bundle/${name}`)
}

function installDependencies(tree) {
  cpSync(join(root, 'package-lock.json'), join(tree, 'package-lock.json'))
  npm(tree, 'ci', '--omit=dev')
  rmSync(join(tree, 'package-lock.json'))
  const foreign = new RegExp(`/prebuilds/(?!linux-${process.arch}$)[^/]+$`)
  for (const path of readdirSync(join(tree, 'node_modules'), { recursive: true })) {
    if (foreign.test(path)) rmSync(join(tree, 'node_modules', path), { recursive: true })
  }
}

function makeTree(tree, work) {
  const prefix = join(work, 'conda')
  const packages = copyNode(prefix, join(tree, 'node'))
  const bundle = chunks()
  const others = ['dist/bundle/entry', 'dist/console', 'proto', 'package.json', 'LICENSE']
  const forOperators = ['cluster-scripts/keelson.service', 'cluster-scripts/monitoring']
  for (const path of [...modules(), ...bundle, ...others, ...forOperators]) {
    cpSync(join(root, path), join(tree, path), { recursive: true })
  }
  cpSync(join(here, 'keelson'), join(tree, 'bin/keelson'))
  run(tree, 'node/bin/node', '--input-type=module', '--eval', MAKE_CODE_CACHES, ...bundle)
  installDependencies(tree)
  run(tree, 'node/bin/node', join(here, '../warm-caches.mjs'), tree)
  writeFileSync(join(tree, 'LICENSES'), licenseText(root, tree, { prefix, packages }))
  // The checkout's files have the modes of its owner's umask.
  run(tree, 'chmod', '-R', 'u+w,go-w,a+rX', '.')
}

function move(from, to) {
  mkdirSync(dirname(to), { recursive: true })
  renameSync(from, to)
}

/** Takes the tree away. */
function makeDeb(tree, work, file, compression) {
  const deb = join(work, 'deb')
  move(tree, join(deb, 'usr/lib/keelson'))
  mkdirSync(join(deb, 'usr/bin'))
  symlinkSync('../lib/keelson/bin/keelson', join(deb, 'usr/bin/keelson'))
  cpSync(join(deb, 'usr/lib/keelson/LICENSES'), join(deb, 'usr/share/doc/keelson/copyright'))
  const size = Number.parseInt(run(deb, 'du', '-sk', '.'))
  cpSync(join(here, 'deb'), join(deb, 'DEBIAN'), { recursive: true })
  const fields = { version: debVersion, size, architecture }
  const control = readFileSync(join(here, 'deb/control'), 'utf8')
  writeFileSync(
    join(deb, 'DEBIAN/control'),
    control.replace(/\{(\w+)\}/g, (_, name) => fields[name]),
  )
  run(deb, 'chmod', '-R', 'go-w,a+rX', 'DEBIAN')
  run(work, 'dpkg-deb', '--root-owner-group', ...compression, '--build', deb, file)
}

function release(out, isQuick, work) {
  const name = `keelson-${version}-linux-${process.arch}`
  const tarball = `${name}.tar.gz`
  const deb = `keelson_${debVersion}_${architecture}.deb`
  const tree = join(work, name)
  makeTree(tree, work)
  mkdirSync(out, { recursive: true })
  const owner = ['--owner=0', '--group=0', '--numeric-owner', '--sort=name']
  run(work, 'tar', ...owner, '-I', isQuick ? 'gzip -1' : 'gzip', '-cf', join(out, tarball), name)
  makeDeb(tree, work, join(out, deb), isQuick ? ['-Znone'] : ['-Zxz'])
  const sums = [tarball, deb].map((file) => checksumLine(out, file))
  writeFileSync(join(out, 'SHA256SUMS'), sums.join(''))
  return [tarball, deb, 'SHA256SUMS'].map((file) => join(out, file))
}

const options = { quick: { type: 'boolean' } }
const { values, positionals } = parseArgs({ options, allowPositionals: true })
if (architecture === undefined || !['dpkg-deb', 'micromamba'].every(isInstalled)) {
  process.stderr.write(
    'a release is built on Linux, on x64 or arm64, with dpkg-deb and micromamba\n',
  )
  process.exit(1)
}
process.umask(0o022)
const work = mkdtempSync(join(realpathSync(tmpdir()), 'keelson-release-'))
try {
  const out = resolve(positionals[0] ?? join(root, 'artifacts/release'))
  process.stdout.write(`${release(out, values.quick, work).join('\n')}\n`)
} finally {
  rmSync(work, { recursive: true, force: true })
}
