import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { ObjectAuthority } from '../../src/kube/apiserver/pki/authority.ts'

void t.test('members that start at once on one folder have one authority', async (t) => {
  const folder = join(t.testdir(), 'keys')
  const members = Array.from({ length: 8 }, async () => {
    const [{ cert }, token] = await Promise.all([
      ObjectAuthority.open(folder),
      ObjectAuthority.tokenKey(folder),
    ])
    return `${cert.trim()} ${token}`
  })
  t.equal(new Set(await Promise.all(members)).size, 1)
  t.same(readdirSync(folder).toSorted(), ['ca.crt', 'ca.key', 'sa.key'])
  const key = createPrivateKey(readFileSync(join(folder, 'ca.key')))
  t.ok(new X509Certificate(readFileSync(join(folder, 'ca.crt'))).checkPrivateKey(key))
  const { cert } = await (await ObjectAuthority.open(folder)).issue({ name: 'somebody' })
  const authority = new X509Certificate(readFileSync(join(folder, 'ca.crt')))
  t.ok(new X509Certificate(cert).verify(authority.publicKey))
})
