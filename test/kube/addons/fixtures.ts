import { once } from 'node:events'
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import type { Test } from 'tap'
import { SILENT_LOG } from '../../../src/base/index.ts'
import { digestOf } from '../../../src/kube/addons/images/digest.ts'
import {
  buildManifest,
  MEDIA_TYPES,
  type OciDescriptor,
  type OciManifest,
} from '../../../src/kube/addons/images/manifest.ts'
import { ImageStore } from '../../../src/kube/addons/images/image-store.ts'
import { writeImageArchive } from '../../../src/kube/addons/images/write-archive.ts'
import { registryHandler, type RegistryOptions } from '../../../src/kube/addons/registry/handler.ts'
import { temporaryDir } from '../../harness/processes.ts'

/** An image whose only layer is `layer`. */
export interface Sample {
  readonly layer: Buffer
  readonly config: Buffer
  readonly manifest: OciManifest
}

/** Makes an image in memory. */
export function sample(content: string): Sample {
  const layer = Buffer.from(content)
  const config = Buffer.from(JSON.stringify({ rootfs: { diff_ids: [digestOf(layer)] } }))
  const manifest = buildManifest({
    config: describe(config, MEDIA_TYPES.config),
    layers: [describe(layer, MEDIA_TYPES.layer)],
  })
  return { layer, config, manifest }
}

/** The descriptor of `bytes`. */
export function describe(bytes: Buffer, mediaType: string = MEDIA_TYPES.manifest): OciDescriptor {
  return { mediaType, digest: digestOf(bytes), size: bytes.length }
}

/** Opens an empty store. */
export function newStore(t: Test): Promise<ImageStore> {
  return ImageStore.open(join(temporaryDir(t), 'registry'))
}

/** The temporary files of a store. */
export function drafts(store: ImageStore): string[] {
  return readdirSync(store.temporaryDir)
}

/** Writes the archive of an image with one file. */
export async function archiveOf(t: Test, name: string): Promise<{ file: string; digest: string }> {
  const dir = temporaryDir(t)
  const rootDir = join(dir, 'root')
  mkdirSync(rootDir)
  writeFileSync(join(rootDir, 'name'), name)
  const file = join(dir, 'image.tar')
  return { file, digest: await writeImageArchive(file, { name, rootDir }) }
}

/** Listens on a free loopback port until the test ends. */
export async function listen(t: Test, server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  return (server.address() as AddressInfo).port
}

/** Serves `store`, and returns the URL of `/v2`. */
export async function serve(
  t: Test,
  store: ImageStore,
  options: Partial<RegistryOptions> = {},
): Promise<string> {
  const defaults = { pullThrough: false, isReadOnly: false, ownHosts: [], log: SILENT_LOG }
  const server = createServer(registryHandler(store, { ...defaults, ...options }))
  return `http://127.0.0.1:${await listen(t, server)}/v2`
}

/** The status of a response and the code of its error, such as `404 BLOB_UNKNOWN`. */
export async function outcome(pending: Promise<Response>): Promise<string> {
  const response = await pending
  const text = await response.text()
  if (response.ok || text === '') return String(response.status)
  return `${response.status} ${(JSON.parse(text) as { errors: { code: string }[] }).errors[0]?.code}`
}
