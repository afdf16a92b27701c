import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tap'
import { s3Address } from '../../../src/store/backup/archive/index.ts'
import { S3Client } from '../../../src/store/backup/archive/s3-client.ts'
import { findProgram, freePort } from '../../../src/os/index.ts'
import { startProgram, temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'

/** The programs that serve S3 in tests. */
export const S3_SERVERS = ['rclone', 'minio'] as const
type S3ServerName = (typeof S3_SERVERS)[number]

/** The reason to skip a test of this server, if there is one. */
export function withoutS3(server: S3ServerName): string | false {
  return findProgram(server) === undefined && `NOT TRIED: there is no ${server}: run .ci/tools`
}

export const WITHOUT_S3 = withoutS3('rclone')

const KEYS = { AWS_ACCESS_KEY_ID: 'tester', AWS_SECRET_ACCESS_KEY: 'a/test+key' }

/** Starts an S3 server with the bucket `bucket`. rclone keeps its objects as files in `dir`/s3. */
export async function startS3Server(t: Test, server: S3ServerName = 'rclone') {
  const dir = temporaryDir(t)
  const own = { PATH: process.env['PATH'] ?? '', HOME: dir }
  const address = `127.0.0.1:${await freePort()}`
  const s3Endpoint = `http://${address}`
  const root = join(dir, 's3')
  mkdirSync(root)
  const { AWS_ACCESS_KEY_ID: user, AWS_SECRET_ACCESS_KEY: secret } = KEYS
  const args = {
    rclone: ['serve', 's3', root, `--addr=${address}`, `--auth-key=${user},${secret}`],
    minio: ['server', root, `--address=${address}`, '--quiet'],
  }
  // MinIO would look for an update, and open its console on all addresses.
  const ofMinio = {
    MINIO_ROOT_USER: user,
    MINIO_ROOT_PASSWORD: secret,
    MINIO_UPDATE: 'off',
    MINIO_BROWSER: 'off',
    MINIO_CI_CD: '1',
  }
  const program = startProgram(t, server, args[server], { env: { ...own, ...ofMinio } })
  const client = new S3Client(s3Address('s3://bucket', s3Endpoint, '', {}), KEYS)
  await until(`${server} has made the bucket`, () => {
    return client.call({ method: 'PUT', key: '', signal: undefined }).then(Boolean, () => false)
  })
  return { dir, env: { ...own, ...KEYS }, program, s3Endpoint }
}
