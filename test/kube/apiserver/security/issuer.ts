import { createServer } from 'node:https'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { exportJWK, generateKeyPair, SignJWT } from 'jose'
import type { Test } from 'tap'
import { ApiCertificateAuthority } from '../../../../src/kube/pki/api-certificate-authority.ts'

/** An OpenID Connect issuer on loopback, with a CA of its own. */
export async function startIssuer(t: Test, dir: string) {
  const authority = await ApiCertificateAuthority.open(join(dir, 'issuer'))
  const caFile = join(dir, 'issuer.crt')
  writeFileSync(caFile, authority.cert)
  const published: object[] = []
  const server = createServer(
    await authority.issue({ name: 'issuer', hosts: ['127.0.0.1'] }),
    (request, response) => {
      if (request.url === '/moved') return void response.writeHead(302, { location: '/keys' }).end()
      const document = { issuer: url, jwks_uri: `${url}/moved` }
      response.setHeader('content-type', 'application/json')
      response.end(JSON.stringify(request.url === '/keys' ? { keys: published } : document))
    },
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`

  /** Makes a key, and returns a function that signs claims with it. */
  const newKey = async (kid: string, alg = 'RS256', isPublished = true) => {
    const { publicKey, privateKey } = await generateKeyPair(alg)
    if (isPublished) published.push({ ...(await exportJWK(publicKey)), kid, alg })
    return (claims: object): Promise<string> => {
      const exp = Math.floor(Date.now() / 1000) + 600
      return new SignJWT({ iss: url, aud: 'keelson', exp, ...claims })
        .setProtectedHeader({ alg, kid })
        .sign(privateKey)
    }
  }
  return { url, caFile, newKey }
}
