// The npm packages of a release.
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { root } from './checkout.mjs'
import { npm } from './programs.mjs'

const LICENSE_FILE = /^(licen[cs]e|copying|notice)/i
const PACKAGE_IMPORT = /^(?:import|export)\b(?:.* from)? ['"]((?:@[^/'"]+\/)?[^./'"][^/'"]*)/gm

const read = (...path) => readFileSync(join(...path), 'utf8')

/** Installs the dependencies in `tree`. Returns them and the console's packages as components. */
export function installPackages(tree, { arch }) {
  cpSync(join(root, 'package-lock.json'), join(tree, 'package-lock.json'))
  npm(tree, 'ci', '--omit=dev', `--cpu=${arch}`, '--os=linux', '--libc=glibc')
  rmSync(join(tree, 'package-lock.json'))
  const foreign = new RegExp(`/prebuilds/(?!linux-${arch}$)[^/]+$`)
  for (const path of readdirSync(join(tree, 'node_modules'), { recursive: true })) {
    if (foreign.test(path)) rmSync(join(tree, 'node_modules', path), { recursive: true })
  }
  const record = join(tree, 'node_modules/.package-lock.json')
  const installed = Object.keys(JSON.parse(read(record)).packages)
  // It may name the registry of the machine that builds.
  rmSync(record)
  const locked = JSON.parse(read(root, 'package-lock.json')).packages
  const describe = (base, path) => npmComponent(join(base, path), locked[path].integrity)
  const components = [
    ...installed.map((path) => describe(tree, path)),
    ...consolePackages().map((name) => describe(root, `node_modules/${name}`)),
  ]
  return [...new Map(components.map((one) => [one.purl, one])).values()]
}

export function npmComponent(folder, integrity) {
  const manifest = JSON.parse(read(folder, 'package.json'))
  const { name, version, license } = manifest
  const [, sha512] = /^sha512-(\S+)/.exec(integrity ?? '') ?? []
  return {
    name,
    version,
    license,
    purl: `pkg:npm/${name.replace('@', '%40')}@${version}`,
    hash: sha512 && { alg: 'SHA-512', content: Buffer.from(sha512, 'base64').toString('hex') },
    notice: noticeOf(folder, manifest),
  }
}

/** The devDependencies that are bundled into the console's page, and what those depend on. */
function consolePackages() {
  const page = join(root, 'dist/src/console/page')
  const scripts = readdirSync(page, { recursive: true }).filter((file) => file.endsWith('.js'))
  const imports = scripts.flatMap((file) => [...read(page, file).matchAll(PACKAGE_IMPORT)])
  const names = new Set(imports.map(([, name]) => name))
  for (const name of names) {
    const { dependencies = {} } = JSON.parse(read(root, 'node_modules', name, 'package.json'))
    for (const other of Object.keys(dependencies)) names.add(other)
  }
  return [...names].toSorted()
}

/** Also has the licences of vendored code, such as LevelDB's. */
function noticeOf(folder, { name, version, license, author }) {
  const texts = readdirSync(folder, { recursive: true })
    .filter((file) => LICENSE_FILE.test(basename(file)) && !file.includes('node_modules/'))
    .filter((file) => statSync(join(folder, file)).isFile())
    .toSorted()
    .map((file) => `--- ${file}\n${read(folder, file).trim()}\n`)
  if (texts.length > 0) return texts.join('\n')
  if (license === undefined) throw new Error(`${name} ${version} names no licence`)
  const readme = existsSync(join(folder, 'README.md')) ? read(folder, 'README.md') : ''
  const [stated = ''] = /^#+ *licen[cs]e[^]*/im.exec(readme) ?? []
  const by = author === undefined ? '' : `, by ${author.name ?? author}`
  return `${license}${by}. It has no licence file.\n\n${stated}`
}
