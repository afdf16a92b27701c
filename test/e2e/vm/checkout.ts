// Brings this checkout into the virtual machine without a .deb, whose installation takes minutes.
import { runProgram } from '../../../src/os/index.ts'

/** conda-forge's Node has its libraries beside it, and the Node project's needs libatomic. */
const GATHER = `mkdir -p "$0/tree" "$0/packages/usr/local/lib" "$0/node/bin" "$0/node/lib"
cp -a dist node_modules package.json proto src test "$0/tree"
cp "$1" "$0/node/bin"
ldd "$1" | awk '$3 ~ /bin\\/\\.\\.\\/lib/ { print $3 }' | xargs -r cp -t "$0/node/lib"
ldd "$1" | awk '$1 ~ /^libatomic/ { print $3 }' | xargs -r cp -t "$0/packages/usr/local/lib"
for deb in .cache/vm/root/var/cache/apt/archives/*.deb; do dpkg -x "$deb" "$0/packages"; done`

/** Shell text for the guest, which unpacks the packages that a node needs. */
export const UNPACK_PACKAGES = `tar -C /mnt/packages -c . | tar -C / -x --keep-directory-symlink
ldconfig`

/** Fills the folder that becomes the guest's /mnt with `tree`, `node` and `packages`. */
export async function gatherCheckout(files: string): Promise<void> {
  await runProgram(['sh', '-ec', GATHER, files, process.execPath])
}
