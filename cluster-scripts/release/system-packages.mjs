// What a release takes from the distribution of the machine that builds it.
import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { run } from './programs.mjs'

/** What the Node project's builds need beside glibc. conda-forge's bring their own libraries. */
export const NODE_LIBRARIES = ['libatomic1', 'libstdc++6']

const OWN_APT = fileURLToPath(new URL('own-apt.sh', import.meta.url))
const UNPACK = 'dpkg-deb --fsys-tarfile "$0" | tar -x --keep-directory-symlink'

/**
 * Unpacks two roots, each as `{ dir, components }`. `base` has what Node and `bin/keelson` need to
 * run, and `staticLibc` has glibc for the linker.
 */
export function fetchSystemPackages(target, work) {
  const dir = join(work, 'apt')
  mkdirSync(dir)
  const apt = (...args) => run(dir, 'sh', OWN_APT, dir, target.debian, ...args)
  apt('update', '--error-on=any')
  apt('install', '--download-only', '--no-install-recommends', ...NODE_LIBRARIES, 'busybox-static')
  apt('download', 'libc6-dev')
  return {
    base: unpack(join(dir, 'archives'), join(work, 'base')),
    staticLibc: unpack(dir, join(work, 'static-libc')),
  }
}

function unpack(downloads, dir) {
  // Newer packages rely on the links of a merged /usr, and older ones write through them.
  for (const name of ['bin', 'lib', 'lib64']) {
    mkdirSync(join(dir, 'usr', name), { recursive: true })
    symlinkSync(`usr/${name}`, join(dir, name))
  }
  const files = readdirSync(downloads)
    .filter((name) => name.endsWith('.deb'))
    .map((name) => join(downloads, name))
  for (const file of files) run(dir, 'bash', '-o', 'pipefail', '-c', UNPACK, file)
  return { dir, components: files.map(componentOf) }
}

/** Scanners look advisories up by the distribution and the source package. */
function componentOf(file) {
  const format = '--showformat=${Package} ${Version} ${Architecture} ${source:Package}'
  const [name, version, arch, upstream] = run('.', 'dpkg-deb', '--show', format, file).split(' ')
  const distro = run('.', 'sh', '-c', '. /etc/os-release; printf %s "$ID-${VERSION_ID:-sid}"')
  const qualifiers = new URLSearchParams({ arch, distro, upstream }).toString()
  const release = [name, version].map(encodeURIComponent).join('@')
  return {
    name,
    version,
    purl: `pkg:deb/${distro.split('-')[0]}/${release}?${qualifiers}`,
    hash: {
      alg: 'SHA-256',
      content: createHash('sha256').update(readFileSync(file)).digest('hex'),
    },
  }
}
