import { generateKeyPairSync } from 'node:crypto'
import t from 'tap'
import { ISSUER, ServiceAccountTokens } from '../../../src/kube/apiserver/authn/tokens.ts'
import type { ObjectAccess } from '../../../src/kube/apiserver/storage/object-store.ts'
import { StoredObject, textToStore } from '../../../src/kube/apiserver/storage/stored-object.ts'
import { ManualClock } from '../../base/manual-clock.ts'

void t.test('a new token is good at a server whose clock is behind', async (t) => {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const key = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString()
  const account = textToStore({ kind: 'ServiceAccount', apiVersion: 'v1', metadata: { uid: 'u' } })
  const read = async (path: string) => new StoredObject(path, 1, account)
  const store = { read } as unknown as ObjectAccess
  const at = (milliseconds: number): ServiceAccountTokens => {
    const clock = new ManualClock()
    clock.advance(milliseconds)
    return new ServiceAccountTokens(key, clock, store)
  }
  const claims = { namespace: 'a', name: 'b', uid: 'u', id: 'i', bound: undefined }
  const token = await at(100_000).issue({ ...claims, audiences: [ISSUER], seconds: 600 })
  const user = { name: 'system:serviceaccount:a:b' }
  t.match(await at(95_000).read(token, [ISSUER]), { user })
  t.equal(await at(800_000).read(token, [ISSUER]), undefined)
})
