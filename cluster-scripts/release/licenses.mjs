// The licences of all that a release contains, as one text.
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'

const LICENSE_FILE = /^(licen[cs]e|copying|notice)/i
const PACKAGE_IMPORT = /^(?:import|export)\b(?:.* from)? ['"]((?:@[^/'"]+\/)?[^./'"][^/'"]*)/gm

const read = (...path) => readFileSync(join(...path), 'utf8')
const section = (title, text) => `${'='.repeat(80)}\n${title}\n\n${text.trim()}\n`

/** `root` is the checkout, `tree` the release, and `node` has conda's prefix and packages. */
export function licenseText(root, tree, node) {
  const installed = JSON.parse(read(tree, 'node_modules/.package-lock.json')).packages
  const folders = [
    ...Object.keys(installed).map((path) => join(tree, path)),
    ...consolePackages(root).map((name) => join(root, 'node_modules', name)),
  ]
  return [
    section('Keelson', read(root, 'LICENSE')),
    section(
      'Protocol and API definitions',
      'Those in proto/ and the types generated from them and from Kubernetes come from etcd,\n' +
        'Kubernetes, gRPC and the Container Storage Interface, under the Apache License above.',
    ),
    ...node.packages.map((record) => condaSection(record, node.prefix)),
    ...new Set(folders.map(packageSection)),
  ].join('\n')
}

/** Names the exact build, by which its recipe and its sources can be found. */
function condaSection(record, prefix) {
  const { name, version, license, fn, sha256 } = record
  const origin = `${license}. From conda-forge's package ${fn},\nSHA-256 ${sha256}.\n`
  const texts = condaLicenseFiles(record, prefix).map((file) => read(file))
  return section(`${name} ${version}`, [origin, ...texts].join('\n'))
}

function condaLicenseFiles({ name, license, extracted_package_dir: unpacked }, prefix) {
  // SQLite is in the public domain.
  if (license === 'blessing') return []
  // GCC's libraries come with the text of their exception only.
  if (license === 'GPL-3.0-only WITH GCC-exception-3.1') {
    const exception = join(prefix, 'share/licenses/libstdc++/RUNTIME.LIBRARY.EXCEPTION')
    return [exception, '/usr/share/common-licenses/GPL-3']
  }
  const folder = join(unpacked, 'info/licenses')
  if (!existsSync(folder)) throw new Error(`conda-forge's ${name} has no licence file`)
  return readdirSync(folder, { recursive: true })
    .map((file) => join(folder, file))
    .filter((file) => statSync(file).isFile())
}

/** The devDependencies that are bundled into the console's page, and what those depend on. */
function consolePackages(root) {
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
function packageSection(folder) {
  const { name, version, license, author } = JSON.parse(read(folder, 'package.json'))
  const texts = readdirSync(folder, { recursive: true })
    .filter((file) => LICENSE_FILE.test(basename(file)) && !file.includes('node_modules/'))
    .filter((file) => statSync(join(folder, file)).isFile())
    .toSorted()
    .map((file) => `--- ${file}\n${read(folder, file).trim()}\n`)
  if (texts.length > 0) return section(`${name} ${version}`, texts.join('\n'))
  if (license === undefined) throw new Error(`${name} ${version} names no licence`)
  const readme = existsSync(join(folder, 'README.md')) ? read(folder, 'README.md') : ''
  const [stated = ''] = /^#+ *licen[cs]e[^]*/im.exec(readme) ?? []
  const by = author === undefined ? '' : `, by ${author.name ?? author}`
  return section(`${name} ${version}`, `${license}${by}. It has no licence file.\n\n${stated}`)
}
