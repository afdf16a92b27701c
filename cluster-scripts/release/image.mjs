// The OCI image: the tree of a release, on glibc and BusyBox.
import { cpSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { writeImageArchive } from '../../dist/src/kube/addons/images/write-archive.js'
import { version } from './checkout.mjs'
import { run } from './programs.mjs'
import { installTree } from './tree.mjs'

const HOME = '/var/lib/keelson'
const USER_ID = 65532
/** For `bin/keelson`, and for `kubectl exec` and `kubectl cp`. */
const APPLETS = ['cat', 'ls', 'readlink', 'sh', 'tar']
const FILES = {
  'etc/passwd': `root:x:0:0::/:/bin/sh\nkeelson:x:${USER_ID}:${USER_ID}::${HOME}:/bin/sh\n`,
  'etc/group': `root:x:0:\nkeelson:x:${USER_ID}:\n`,
  'etc/nsswitch.conf': 'hosts: files dns\n',
}

/** `rootDir` has the base packages, and gets all else. */
export async function makeImage(file, tree, target, rootDir) {
  installTree(tree, rootDir)
  // Node converts character sets by itself.
  rmSync(join(rootDir, 'usr/lib', target.triple, 'gconv'), { recursive: true, force: true })
  // The packages' copyright files refer to these.
  const licenses = '/usr/share/common-licenses'
  cpSync(licenses, join(rootDir, licenses), { recursive: true, verbatimSymlinks: true })
  for (const name of APPLETS) symlinkSync('busybox', join(rootDir, 'usr/bin', name))
  for (const [path, text] of Object.entries(FILES)) writeFileSync(join(rootDir, path), text)
  // A pod may run as any user. The data is in a private folder below.
  run(rootDir, 'mkdir', '-p', '-m', '1777', 'tmp', `.${HOME}`)
  await writeImageArchive(file, {
    name: `keelson.internal/keelson:${version}`,
    rootDir,
    arch: target.arch,
    entrypoint: ['/usr/bin/keelson'],
    cmd: ['server'],
    env: ['PATH=/usr/bin', `HOME=${HOME}`],
    user: `${USER_ID}:${USER_ID}`,
    workingDir: HOME,
  })
}
