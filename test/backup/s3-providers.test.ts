// What some providers of S3 ask for, and the real server of the other tests does not.
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { connect, type AddressInfo, type TcpNetConnectOpts } from 'node:net'
import t, { type Test } from 'tap'
import { openPlace, readAll } from '../../src/backup/archive/index.ts'
import { sendHttp1 } from '../../src/rpc/index.ts'

const MIB = 1024 * 1024

/** It accepts everything, and keeps versions. */
async function serve(t: Test) {
  const parts: number[] = []
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { length } = await readAll(request)
    if (request.url?.includes('partNumber')) parts.push(length)
    if (request.method === 'DELETE') response.setHeader('x-amz-delete-marker', 'true')
    response.end('<Result><UploadId>1</UploadId></Result>')
  }
  const server = createServer((request, response) => void answer(request, response))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  const s3Endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const env = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' }
  const place = openPlace({ url: 's3://bucket', s3Endpoint, s3Region: 'test-1' }, env)
  return { s3Endpoint, parts, place }
}

void t.test('all parts but the last have one size, as R2 wants', async (t) => {
  const { place, parts } = await serve(t)
  await place.write(
    'file',
    [3, 11, 1, 12].map((size) => Buffer.alloc(size * MIB)),
  )
  t.same(parts, [8 * MIB, 8 * MIB, 8 * MIB, 3 * MIB])
})

void t.test('a bucket that only hides a deleted file is noticed', async (t) => {
  const { place } = await serve(t)
  t.notOk(place.keepsRemoved)
  await place.remove('file')
  t.ok(place.keepsRemoved)
})

void t.test('each address of a name gets the time for a far round trip', async (t) => {
  const { s3Endpoint } = await serve(t)
  let timeoutMs = 0
  const createConnection = (options: object) => {
    const given = options as TcpNetConnectOpts
    timeoutMs = given.autoSelectFamilyAttemptTimeout ?? 0
    return connect({ host: '127.0.0.1', port: given.port })
  }
  await readAll(await sendHttp1(s3Endpoint, { createConnection }))
  t.ok(timeoutMs >= 1000)
})
