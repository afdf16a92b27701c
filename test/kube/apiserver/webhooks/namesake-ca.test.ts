// Knative's webhooks, and so Tekton's, have a certificate with the subject of their CA and without
// a key identifier. Go verifies it against the CA, while OpenSSL takes it for self-signed.
import 'reflect-metadata'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { createServer } from 'node:tls'
import * as x509 from '@peculiar/x509'
import { test, type Test } from 'tap'
import { connectTo, dialDirectly } from '../../../../src/kube/apiserver/connect/dialer.ts'
import { algorithm, keyText, newKeys, validFor } from '../../../../src/base/pki/certificates.ts'
import { finalTlsOptions } from '../../../../src/rpc/index.ts'

const NAME = 'hooks.default.svc'
type Keys = Awaited<ReturnType<typeof newKeys>>

async function certify(keys: Keys, signer: Keys, extensions: x509.Extension[], days = 1) {
  const certificate = await x509.X509CertificateGenerator.create({
    ...validFor(days),
    subject: `CN=${NAME}`,
    issuer: `CN=${NAME}`,
    publicKey: keys.publicKey,
    signingKey: signer.privateKey,
    signingAlgorithm: algorithm,
    extensions,
  })
  return certificate.toString('pem')
}

/** Connects to a server whose certificate differs from a good one as the options say. */
async function connect(t: Test, { name = NAME, days = 1, isCa = true, isSigned = true } = {}) {
  const caKeys = await newKeys()
  const keys = await newKeys()
  const ca = await certify(caKeys, caKeys, [new x509.BasicConstraintsExtension(isCa)])
  const names = new x509.SubjectAlternativeNameExtension([{ type: 'dns', value: name }])
  const cert = await certify(keys, isSigned ? caKeys : keys, [names], days)
  const server = createServer({ cert, key: await keyText(keys) }, (socket) => {
    socket.on('error', () => {}).end('hello')
  })
  t.teardown(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const tls = finalTlsOptions({ ca, serverName: NAME })
  const backend = { host: '127.0.0.1', port, dial: dialDirectly, tls }
  const socket = await connectTo(backend, new AbortController().signal)
  return (await socket.toArray()).join('')
}

void test('a webhook certificate with the same subject as its CA is verified as in Go', async (t) => {
  t.equal(await connect(t), 'hello')
  await t.rejects(connect(t, { isSigned: false }), { code: 'DEPTH_ZERO_SELF_SIGNED_CERT' })
  await t.rejects(connect(t, { name: 'other' }), /is not valid for hooks\.default\.svc/)
  await t.rejects(connect(t, { days: -1 }), /expired/)
  await t.rejects(connect(t, { isCa: false }), /not a CA/)
})
