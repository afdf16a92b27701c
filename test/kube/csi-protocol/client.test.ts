import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'tap'
import type { KubeClient } from '../../../src/kube/client/kube-client.ts'
import {
  CsiError,
  csiErrorText,
  inProcess,
  isFinal,
} from '../../../src/kube/csi-protocol/driver.ts'
import type { CreateVolumeRequest } from '../../../src/kube/csi-protocol/generated/messages.ts'
import { secretData } from '../../../src/kube/csi-protocol/secrets.ts'
import { CsiSocketClient } from '../../../src/kube/csi-protocol/csi-socket-client.ts'
import { serveCsi } from './socket-server.ts'

void test('the CSI client and server exchange requests, responses and errors over a Unix socket', async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'csi-'))
  t.teardown(() => rmSync(dir, { recursive: true }))
  const seen: CreateVolumeRequest[] = []
  const driver = inProcess({
    CreateVolume(request) {
      seen.push(request)
      return { volume: { volumeId: 'v', capacityBytes: 2 ** 40 } }
    },
    DeleteVolume: () => Promise.reject(new CsiError('Aborted', 'busy')),
    Probe: () => Promise.reject(new Error('broken')),
  })
  const stop = await serveCsi(join(dir, 'csi.sock'), driver)
  const csi = new CsiSocketClient(`unix://${dir}/csi.sock`)
  t.teardown(() => csi.close())
  const request: CreateVolumeRequest = {
    name: 'pvc-1',
    volumeCapabilities: [{ block: {}, accessMode: { mode: 'SINGLE_NODE_WRITER' } }],
    accessibilityRequirements: { preferred: [{ segments: { zone: 'a' } }] },
  }
  t.strictSame(await csi.call('CreateVolume', request), {
    volume: { volumeId: 'v', capacityBytes: 2 ** 40 },
  })
  t.strictSame(seen, [request])
  const failure = (method: 'DeleteVolume' | 'Probe' | 'NodeGetInfo') =>
    csi.call(method, {}).catch((error: unknown) => `${isFinal(error)} ${csiErrorText(error)}`)
  t.equal(await failure('DeleteVolume'), 'false rpc error: code = Aborted desc = busy')
  t.equal(await failure('Probe'), 'true rpc error: code = Internal desc = broken')
  t.match(await failure('NodeGetInfo'), 'true rpc error: code = Unimplemented')
  stop()
  t.match(await failure('Probe'), /^false /)
})

void test("a CSI driver gets a Secret's decoded values, and a missing Secret is an error", async (t) => {
  const clientWith = (secret?: object) =>
    ({ get: () => Promise.resolve(secret) }) as unknown as KubeClient
  const reference = { namespace: 'a', name: 'b' }
  t.strictSame(await secretData(clientWith({ data: { key: 'eA==' } }), reference), { key: 'x' })
  t.equal(await secretData(clientWith(), undefined), undefined)
  await t.rejects(secretData(clientWith(), reference), { message: 'secret "a/b" not found' })
})
