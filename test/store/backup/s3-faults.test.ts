// The answers that Amazon and other providers document, and that a healthy server never gives.
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test, type Test } from 'tap'
import { backupName, openPlace, readAll } from '../../../src/store/backup/archive/index.ts'
import { readIfPresent, readStart } from '../../../src/store/backup/archive/index.ts'
import { retryPauseMs } from '../../../src/store/backup/archive/s3-retries.ts'
import { stageSnapshot } from '../../../src/store/backup/changes/index.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { at, NEVER, summed } from '../snapshot/snapshot-files.ts'

const MIB = 1024 * 1024
const KEYS = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' }

type Answer = (response: ServerResponse, request: IncomingMessage) => void

/** A server that gives these answers in turn, and then repeats the last one. */
async function scripted(t: Test, ...answers: readonly Answer[]) {
  const asked: string[] = []
  const server = createServer((request, response) => {
    const answer = answers[asked.length] ?? answers.at(-1)
    asked.push([request.method, request.url, request.headers.range].join(' ').trim())
    request.resume().once('end', () => answer?.(response, request))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  const s3Endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const location = { url: 's3://bucket', s3Endpoint, s3Region: '' }
  return { asked, location, place: openPlace(location, KEYS) }
}

function ok(body: string | Buffer = '', status = 200, etag = '"1"'): Answer {
  const headers = { etag, 'content-length': Buffer.byteLength(body) }
  return (response) => response.writeHead(status, headers).end(body)
}

function error(status: number, code: string): Answer {
  return ok(`<Error><Code>${code}</Code></Error>`, status)
}

function cutOff(body: string, after: number): Answer {
  return (response) => {
    response.writeHead(200, { etag: '"1"', 'content-length': body.length })
    response.write(body.slice(0, after), () => response.socket?.end())
  }
}

function page(names: readonly string[], more = ''): Answer {
  const items = names.map((name) => `<Contents><Key>${name}</Key><Size>1</Size></Contents>`)
  return ok(`<ListBucketResult>${more}${items.join('')}</ListBucketResult>`)
}

const TRUNCATED = '<IsTruncated>true</IsTruncated>'

void test('S3 requests are repeated for transient errors only, with growing pauses', async (t) => {
  const pause = (status: number, code: string, count = 1, retryAfter?: string) =>
    retryPauseMs({ answer: { status, code, retryAfter }, count, isServerKnown: true })
  t.same(
    [1, 2, 3, 4, 5, 6, 7].map((count) => pause(503, 'SlowDown', count)),
    [250, 500, 1000, 2000, 4000, 8000, undefined],
  )
  t.same([pause(400, 'RequestTimeout'), pause(200, 'InternalError')], [250, 250])
  t.same([pause(403, 'AccessDenied'), pause(501, 'NotImplemented')], [undefined, undefined])
  t.same([pause(429, '', 1, '3'), pause(429, '', 1, '9999')], [3000, 20_000])
  t.equal(retryPauseMs({ answer: undefined, count: 3, isServerKnown: false }), undefined)
})

void test('a truncated listing without a token is followed, or fails', async (t) => {
  const old = await scripted(t, page(['a', 'b'], TRUNCATED), page(['c']))
  t.match(await old.place.list(), [{ name: 'a' }, { name: 'b' }, { name: 'c' }])
  t.match(old.asked[1], '?marker=b&')
  for (const names of [['a'], []]) {
    const stuck = await scripted(t, page(names, TRUNCATED))
    await t.rejects(stuck.place.list(), /cuts the listing of s3:..bucket. short/)
  }
})

void test('all pages of unfinished uploads are listed', async (t) => {
  const next = `${TRUNCATED}<NextKeyMarker>a</NextKeyMarker><NextUploadIdMarker>1</NextUploadIdMarker>`
  const pages = [ok(`${next}<Upload><Key>a</Key></Upload>`), ok('<Upload><Key>b</Key></Upload>')]
  const { place, asked } = await scripted(t, ...pages)
  t.match(await place.unfinished(), [{ name: 'a' }, { name: 'b' }])
  t.match(asked[1], 'key-marker=a&upload-id-marker=1')
})

void test('a download that breaks off resumes where it was', async (t) => {
  const ranged = await scripted(t, cutOff('abcdef', 2), ok('cdef', 206))
  t.equal(String(await readIfPresent(ranged.place, 'file')), 'abcdef')
  t.same(ranged.asked, ['GET /bucket/file', 'GET /bucket/file bytes=2-'])
  const unranged = await scripted(t, cutOff('abcdef', 2), ok('abcdef'))
  t.equal(String(await readAll(unranged.place.read('file'))), 'abcdef', 'without ranges')
  const part = await unranged.place.readPart('file', 1, 3)
  t.same([part?.bytes, String(await readAll(part?.stream ?? []))], [2, 'bc'])
  const replaced = await scripted(t, cutOff('abcdef', 2), ok('CDEF', 206, '"2"'))
  await t.rejects(readAll(replaced.place.read('file')), /the object was replaced/)
})

void test('a request outlasts three SlowDowns, and a listing that breaks off', async (t) => {
  const slow = error(503, 'SlowDown')
  const { place } = await scripted(t, slow, slow, slow, ok('a'), cutOff('<ListB', 3), page(['a']))
  t.equal(String(await readIfPresent(place, 'file')), 'a')
  t.match(await place.list(), [{ name: 'a' }])
})

void test('an upload repeats only the request that has failed', async (t) => {
  const begun = ok('<UploadId>u</UploadId>')
  const faults = [error(400, 'RequestTimeout'), ok(), error(200, 'InternalError'), ok()]
  const { place, asked } = await scripted(t, begun, ok(), ...faults)
  await place.write('file', [Buffer.alloc(9 * MIB)])
  t.same(
    asked.map((line) => /\?([^&]*)/.exec(line)?.[1]),
    ['uploads=', 'partNumber=1', 'partNumber=2', 'partNumber=2', 'uploadId=u', 'uploadId=u'],
  )
})

void test("a request is signed with the server's time once that has refused it", async (t) => {
  const skewed: Answer = (response, request) => {
    response.setHeader('date', 'Sat, 02 Jan 2100 03:00:00 GMT')
    const isInTime = String(request.headers['x-amz-date']).startsWith('21000102T0300')
    const answer = isInTime ? page([]) : error(403, 'RequestTimeTooSkewed')
    answer(response, request)
  }
  t.same(await (await scripted(t, skewed)).place.list(), [])
})

void test('a missing or empty object is no error, and a missing bucket is one', async (t) => {
  await t.resolves((await scripted(t, error(404, 'NoSuchKey'))).place.remove('file'))
  t.same(await readStart((await scripted(t, error(416, 'InvalidRange'))).place, 'f'), Buffer.of())
  const { place } = await scripted(t, error(404, 'NoSuchBucket'))
  await t.rejects(place.remove('file'), /NoSuchBucket/)
  await t.rejects(readIfPresent(place, 'file'), /NoSuchBucket/)
})

void test('a restore downloads its snapshot once', async (t) => {
  const name = backupName(at(1))
  const { location, asked } = await scripted(t, (response, request) => {
    const isListing = request.url?.includes('?') === true
    const other = isListing ? page([name]) : error(404, 'NoSuchKey')
    const answer = request.url?.endsWith('.db') ? ok(summed(4096)) : other
    answer(response, request)
  })
  const source = { location, env: KEYS, passwordFile: '', tell: () => {}, signal: NEVER }
  await stageSnapshot(source, undefined, temporaryDir(t))
  t.equal(asked.filter((line) => line.endsWith('.db')).length, 1)
})
