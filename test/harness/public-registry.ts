// A registry that behaves as Docker Hub does towards an anonymous client.
import type { RequestListener } from 'node:http'
import { join } from 'node:path'
import type { Test } from 'tap'
import { SILENT_LOG } from '../../src/base/index.ts'
import { loadArchive } from '../../src/kube/addons/images/load-archive.ts'
import { ImageStore } from '../../src/kube/addons/images/store.ts'
import { registryHandler } from '../../src/kube/addons/registry/handler.ts'
import { writeLocalImage, type HostBuiltTestImage } from '../../src/verify/workloads/local-image.ts'
import { temporaryDir } from './processes.ts'

const TOKEN = 'anonymous-token'
const SIGNED = '?signature=valid'

export interface PublicRegistry {
  readonly handler: RequestListener
  /** The statuses with which it has put clients off. */
  readonly detours: ReadonlySet<number>
}

/**
 * Serves images at `origin`. It demands a token, redirects each blob to `blobOrigin`, and answers
 * the first request for each manifest with 429. The same handler serves both origins.
 */
export async function publicRegistry(
  t: Test,
  { origin, blobOrigin }: { readonly origin: string; readonly blobOrigin: string },
  images: readonly HostBuiltTestImage[],
): Promise<PublicRegistry> {
  const dir = temporaryDir(t)
  const store = await ImageStore.open(join(dir, 'store'))
  for (const image of images) {
    await writeLocalImage(join(dir, 'image.tar'), image)
    await loadArchive(store, join(dir, 'image.tar'))
  }
  const ownHosts = [origin, blobOrigin].map((url) => new URL(url).host)
  const options = { pullThrough: false, isReadOnly: true, ownHosts, log: SILENT_LOG }
  const serve = registryHandler(store, options)
  const detours = new Set<number>()
  const throttled = new Set<string>()
  const handler: RequestListener = (request, response) => {
    const { url = '', headers } = request
    const putOff = (status: number, more: Record<string, string>): void => {
      detours.add(status)
      response.writeHead(status, more).end()
    }
    if (url.startsWith('/token')) return void response.end(JSON.stringify({ token: TOKEN }))
    if (url.endsWith(SIGNED)) return serve(request, response)
    if (headers.authorization !== `Bearer ${TOKEN}`) {
      return putOff(401, { 'www-authenticate': `Bearer realm="${origin}/token",service="test"` })
    }
    const [path = ''] = url.split('?')
    if (path.includes('/blobs/')) return putOff(307, { location: blobOrigin + path + SIGNED })
    if (throttled.has(path)) return serve(request, response)
    throttled.add(path)
    putOff(429, { 'retry-after': '1' })
  }
  return { handler, detours }
}
