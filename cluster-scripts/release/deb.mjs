// The package for Debian and Ubuntu.
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { version } from './checkout.mjs'
import { run } from './programs.mjs'
import { NODE_LIBRARIES } from './system-packages.mjs'
import { installTree } from './tree.mjs'

/** For dpkg, only a tilde makes 0.4.0-dev older than 0.4.0. */
export const debVersion = version.replace('-', '~')

/** Ubuntu's servers run needrestart after each apt command. deb/conffiles lists this file. */
const NEEDRESTART = {
  file: 'etc/needrestart/conf.d/keelson.conf',
  text: String.raw`# The shims of running pods keep an upgraded containerd's old program open, and a restart
# of Keelson does not end them. needrestart would therefore restart it after every apt command.
$nrconf{override_rc}{qr(^keelson\.service$)} = 0;
`,
}

export function makeDeb(file, tree, target, compression) {
  const deb = `${tree}-deb`
  installTree(tree, deb)
  cpSync(join(tree, 'LICENSES'), join(deb, 'usr/share/doc/keelson/copyright'))
  mkdirSync(dirname(join(deb, NEEDRESTART.file)), { recursive: true })
  writeFileSync(join(deb, NEEDRESTART.file), NEEDRESTART.text)
  run(deb, 'chmod', '-R', 'go-w,a+rX', 'etc')
  const size = Number.parseInt(run(deb, 'du', '-sk', '.'))
  cpSync(new URL('deb', import.meta.url), join(deb, 'DEBIAN'), { recursive: true })
  const fields = { version: debVersion, size, architecture: target.debian }
  const hasLibraries = existsSync(join(tree, 'node/lib/libstdc++.so.6'))
  const ofNode = hasLibraries ? '' : `${NODE_LIBRARIES.join(', ')}, `
  const control = readFileSync(join(deb, 'DEBIAN/control'), 'utf8')
    .replace(/\{(\w+)\}/g, (_, name) => fields[name])
    .replace(/^Depends: /m, `Depends: ${ofNode}`)
  writeFileSync(join(deb, 'DEBIAN/control'), control)
  run(deb, 'chmod', '-R', 'go-w,a+rX', 'DEBIAN')
  run(deb, 'dpkg-deb', '--root-owner-group', `-Z${compression}`, '--build', deb, file)
}
