import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { loadArchive } from '../../../../src/kube/addons/images/load-archive.ts'
import { buildManifest } from '../../../../src/kube/addons/images/manifest.ts'
import type { StoredImageOrigin } from '../../../../src/kube/addons/images/image-record-store.ts'
import { ImageStore } from '../../../../src/kube/addons/images/image-store.ts'
import { writeImageArchive } from '../../../../src/kube/addons/images/write-archive.ts'
import { temporaryDir } from '../../../harness/processes.ts'
import { present } from '../../../harness/values.ts'
import type { Breakages, Scene } from './scene.ts'

const WEB = 'deployment/web'
const NOT_BUILT = /^The image \S+ is not built for the platform of the node node-1\./
/** Itanium, for which no host has an emulator. */
const ARCHITECTURE = 'ia64'
const ELF_MACHINE = 50

/** The header of a 64-bit executable, which is all that the kernel reads before it refuses. */
function foreignProgram(): Buffer {
  const header = Buffer.alloc(64)
  header.write('\x7fELF\x02\x01\x01', 'latin1')
  header.writeUInt16LE(2, 16)
  header.writeUInt16LE(ELF_MACHINE, 18)
  return header
}

/** Puts an image for another CPU into the cluster's registry. `indexOrigin` gives it an index. */
async function publish(
  { t, cluster }: Scene,
  name: string,
  indexOrigin?: StoredImageOrigin,
): Promise<void> {
  const dir = temporaryDir(t)
  const rootDir = join(dir, 'root')
  mkdirSync(rootDir)
  writeFileSync(join(rootDir, 'app'), foreignProgram(), { mode: 0o755 })
  await writeImageArchive(join(dir, 'image.tar'), { name, rootDir, arch: ARCHITECTURE })
  const store = await ImageStore.open(join(cluster.dir, 'registry'))
  const [loaded] = await loadArchive(store, join(dir, 'image.tar'))
  if (indexOrigin === undefined) return
  const { mediaType, digest, bytes } = present(await store.blobs.manifest(present(loaded).digest))
  const platform = { os: 'linux', architecture: ARCHITECTURE }
  const manifest = buildManifest({
    manifests: [{ mediaType, digest, size: bytes.length, platform }],
  })
  await store.addImages([{ name, manifest }], indexOrigin)
}

/** Images that were built for another CPU. */
export const FOREIGN_IMAGES: Breakages = {
  async "why names an image whose index lacks the node's platform"(scene) {
    const image = 'keelson.test/foreign-index:1'
    await publish(scene, image, 'pushed')
    await scene.deploy({}, { image, command: ['/app'] })
    await scene.advises(WEB, NOT_BUILT)
  },
  async 'why names such an index that an earlier release has loaded'(scene) {
    const image = 'keelson.test/foreign-loaded:1'
    await publish(scene, image, 'loaded')
    await scene.deploy({}, { image, command: ['/app'] })
    await scene.advises(WEB, NOT_BUILT)
  },
  async 'why names an image without an index whose program is for another CPU'(scene) {
    const image = 'keelson.test/foreign-program:1'
    await publish(scene, image)
    await scene.deploy({}, { image, command: ['/app'] })
    const { code } = await scene.finds(WEB, /^The image \S+ is probably built for another CPU/)
    scene.t.equal(code, 'ImagePlatformWrong')
  },
}
