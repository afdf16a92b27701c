// The program of the sandbox image, so that a release's hosts need no compiler.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { compilePause } from '../../dist/src/kube/addons/images/pause-program.js'

/** Returns the component that is linked into it. */
export async function buildPause(file, target, { dir, components: [libc] }) {
  if (libc.version.localeCompare('2.34', 'en', { numeric: true }) < 0) {
    throw new Error(`the pause program needs glibc 2.34 or later, but apt offers ${libc.version}`)
  }
  // A cross compiler's own glibc gets no security updates.
  await compilePause(file, [target.compiler, `-B${join(dir, 'usr/lib', target.triple)}`])
  const notice = [
    `The GNU C Library, linked into dist/pause. From the package\n${libc.purl}.`,
    'To link it with another version, use dist/src/kube/addons/images/pause-program.js.\n',
    readFileSync(join(dir, 'usr/share/doc/libc6-dev/copyright'), 'utf8'),
    readFileSync('/usr/share/common-licenses/LGPL-2.1', 'utf8'),
  ].join('\n')
  return { ...libc, license: 'LGPL-2.1-or-later', notice }
}
