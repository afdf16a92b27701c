// The Node of a release: conda-forge's build, and those of its libraries that it loads.
import { cpSync, existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { join, relative } from 'node:path'
import { run } from './programs.mjs'

const SPEC = 'nodejs=26'
/** OpenSSL reads its settings and modules below the prefix, so only root may be able to make it. */
const INSTALLED_PREFIX = '/usr/lib/keelson/node'

function micromamba(target, ...args) {
  const channel = ['--override-channels', '-c', 'conda-forge', '--platform', target.conda]
  return run('.', 'micromamba', ...args, ...channel, SPEC)
}

export function condaHasNode(target) {
  return JSON.parse(micromamba(target, 'search', '--json')).result.pkgs.length > 0
}

/** Copies `bin/node` and `lib/` to `dir`. Returns the components from which a file was copied. */
export function copyCondaNode(dir, target, work) {
  const prefix = join(work, 'conda')
  micromamba(
    target,
    'create',
    '-y',
    '--log-level=error',
    '-p',
    prefix,
    '--relocate-prefix',
    INSTALLED_PREFIX,
  )
  const copied = loadedFiles(prefix).map((file) => {
    const source = realpathSync(join(prefix, file))
    cpSync(source, join(dir, file))
    return relative(prefix, source)
  })
  return readdirSync(join(prefix, 'conda-meta'))
    .filter((name) => name.endsWith('.json'))
    .map((name) => JSON.parse(readFileSync(join(prefix, 'conda-meta', name), 'utf8')))
    .filter(({ files }) => files.some((file) => copied.includes(file)))
    .map((record) => componentOf(record, prefix))
}

/** ldd cannot read the programs of another architecture. */
function loadedFiles(prefix) {
  const files = new Set(['bin/node'])
  for (const file of files) {
    for (const [, name] of run(prefix, 'readelf', '-d', file).matchAll(/\(NEEDED\).*\[(.+)\]/g)) {
      if (existsSync(join(prefix, 'lib', name))) files.add(`lib/${name}`)
    }
  }
  return [...files]
}

/** Names the exact build, by which its recipe and its sources can be found. */
function componentOf(record, prefix) {
  const { name, version, license, build, subdir, fn, sha256 } = record
  const origin = `${license}. From conda-forge's package ${fn},\nSHA-256 ${sha256}.\n`
  const texts = licenseFiles(record, prefix).map((file) => readFileSync(file, 'utf8'))
  return {
    name,
    version,
    license,
    purl: `pkg:conda/${name}@${version}?build=${build}&channel=conda-forge&subdir=${subdir}`,
    hash: { alg: 'SHA-256', content: sha256 },
    notice: [origin, ...texts].join('\n'),
  }
}

function licenseFiles({ name, license, extracted_package_dir: unpacked }, prefix) {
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
