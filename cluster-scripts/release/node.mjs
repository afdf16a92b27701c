// The Node of a release: conda-forge's build, and those of its libraries that it loads.
import { execFileSync } from 'node:child_process'
import { cpSync, readdirSync, readFileSync, realpathSync } from 'node:fs'
import { basename, join, relative } from 'node:path'

const SPEC = 'nodejs=24'
/** OpenSSL reads its settings and modules below the prefix, so only root may be able to make it. */
const INSTALLED_PREFIX = '/usr/lib/keelson/node'

/**
 * Installs the packages in `prefix`, and copies `bin/node` and `lib/` to `target`. Returns conda's
 * records of the packages from which a file was copied.
 */
export function copyNode(prefix, target) {
  const create = ['create', '-y', '-q', '-p', prefix, '--relocate-prefix', INSTALLED_PREFIX]
  const channel = ['--override-channels', '-c', 'conda-forge']
  execFileSync('micromamba', [...create, ...channel, SPEC], { stdio: ['ignore', 2, 2] })
  const listing = execFileSync('ldd', [join(prefix, 'bin/node')], { encoding: 'utf8', env: {} })
  const libraries = [...listing.matchAll(/=> (.+) \(0x/g)]
    .filter(([, path]) => path.startsWith(prefix))
    .map(([, path]) => `lib/${basename(path)}`)
  const copied = ['bin/node', ...libraries].map((file) => {
    const source = realpathSync(join(prefix, file))
    cpSync(source, join(target, file))
    return relative(prefix, source)
  })
  return readdirSync(join(prefix, 'conda-meta'))
    .filter((name) => name.endsWith('.json'))
    .map((name) => JSON.parse(readFileSync(join(prefix, 'conda-meta', name), 'utf8')))
    .filter(({ files }) => files.some((file) => copied.includes(file)))
}
