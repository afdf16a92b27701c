import { generateKeyPairSync } from 'node:crypto'
import { test } from 'tap'
import { redact } from '../../../src/machines/doctor/bundle.ts'

void test('doctor redacts the secrets in a log and keeps the other text', async (t) => {
  const key = generateKeyPairSync('x25519').privateKey.export({ type: 'pkcs8', format: 'pem' })
  const lines = {
    'via http://me:p@ss@proxy:3128/a': 'via http://REDACTED@proxy:3128/a',
    '--token abcdef.0123456789abcdef --certificate-key=00ff':
      '--token REDACTED --certificate-key=REDACTED',
    'a\n{"problem":"db -a hunter2","msg":"a lifecycle hook failed"}\nb': 'a\nREDACTED\nb',
    'Bearer eyJhbGc.eyJzdWI.c2ln-_ end': 'Bearer REDACTED end',
    [`a ${key}b`]: 'a REDACTED\nb',
    'https://registry.test/app@sha256:00': 'https://registry.test/app@sha256:00',
  }
  t.strictSame(Object.keys(lines).map(redact), Object.values(lines))
})
