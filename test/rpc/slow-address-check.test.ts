import dns from 'node:dns/promises'
import { once } from 'node:events'
import { syncBuiltinESMExports } from 'node:module'
import { connect } from 'node:net'
import { setTimeout as wait } from 'node:timers/promises'
import { connect as connectTls } from 'node:tls'
import { test } from 'tap'
import { ConnectionAcceptor, factsOf } from '../../src/rpc/index.ts'
import { makeCertificates } from '../harness/certificates.ts'
import { until } from '../harness/until.ts'

test('a peer that disconnects during the DNS check of its certificate is not served', async (t) => {
  const asked = Promise.withResolvers<void>()
  const answer = Promise.withResolvers<object[]>()
  const lookup = (): Promise<object[]> => {
    asked.resolve()
    return answer.promise
  }
  // The reverse lookup never ends, which must not matter.
  Object.assign(dns, { reverse: () => Promise.withResolvers().promise })

  const { sign, caFile } = await makeCertificates()
  const { cert, key, certFile, keyFile } = await sign({ name: 'peer', hosts: ['peer.test'] })
  const files = { certFile, keyFile, clientCaFile: caFile }
  const served: unknown[] = []
  const tls = { ...files, clientCertRequired: true, clientRules: { atItsAddress: true } }
  const acceptor = new ConnectionAcceptor({ tls }, (socket) => {
    served.push(factsOf(socket).commonName)
    socket.destroy()
  })
  t.teardown(() => acceptor.close())
  const { port } = new URL(await acceptor.listen('https://127.0.0.1:0'))
  Object.assign(dns, { lookup })
  syncBuiltinESMExports()
  const dial = async () => {
    const socket = connect(Number(port), '127.0.0.1')
    const secure = connectTls({
      socket,
      cert,
      key,
      rejectUnauthorized: false,
      ALPNProtocols: ['h2'],
    })
    await once(secure.on('error', () => {}).resume(), 'secureConnect')
    return socket
  }

  const leaving = await dial()
  await asked.promise
  leaving.resetAndDestroy()
  await dial()
  await wait(50)
  answer.resolve([{ address: '127.0.0.1', family: 4 }])
  await until('the other peer is served', () => served.length > 0, 30_000)
  t.strictSame(served, ['peer'])
})
