import { test } from 'tap'
import { z } from 'zod'
import { KeyValue, values, type ValueFormat } from '../../src/client/index.ts'
import { checkFormat, decodeValue, encodeValue } from '../../src/client/values/formats.ts'
import { bytes } from '../harness/values.ts'

function read<Value>(format: ValueFormat<Value>, value: string | Uint8Array): Value {
  const stored = typeof value === 'string' ? bytes(value) : value
  return decodeValue(format, { key: bytes('k'), value: stored })
}

void test('a number is decimal, finite and exact', async (t) => {
  const good = ['5', '5\n', '-0.25', '+1e3', '.5', '9007199254740991']
  t.strictSame(
    good.map((text) => read(values.number, text)),
    [5, 5, -0.25, 1000, 0.5, 2 ** 53 - 1],
  )
  for (const text of [
    '',
    ' ',
    '0x10',
    '5 apples',
    'NaN',
    'Infinity',
    '1e999',
    '1,5',
    '9007199254740993',
  ]) {
    t.throws(
      () => read(values.number, text),
      { key: 'k', code: 'invalidValue' },
      JSON.stringify(text),
    )
  }
  for (const number of [Number.NaN, Infinity, 2 ** 53, '5']) {
    t.throws(
      () => encodeValue(values.number, 'k', number as number),
      { key: 'k', code: 'invalidValue' },
      `writing ${number}`,
    )
  }
})

void test('text is UTF-8, and JSON is what JSON can hold', async (t) => {
  t.equal(read(values.text, '\uFEFFé'), '\uFEFFé')
  t.throws(() => read(values.text, Uint8Array.of(0xff)), /not UTF-8/)
  t.strictSame(
    ['null', 'false', '[1]'].map((text) => read(values.json(), text)),
    [null, false, [1]],
  )
  for (const value of [undefined, 1n, () => 1]) {
    t.throws(() => encodeValue(values.json(), 'k', value), { name: 'ValueError' })
  }
})

void test('an error does not quote the value, which may be a secret', async (t) => {
  const revisions = { createRevision: 2, modRevision: 2, version: 1, lease: 0n }
  const kv = new KeyValue({ key: bytes('db/password'), value: bytes('hunter2'), ...revisions })
  const message = 'the value of "db/password" is not valid: it is not JSON'
  t.throws(() => kv.json(), { message, cause: { message: 'it is not JSON', cause: undefined } })
  t.throws(() => kv.number(), {
    message: /"db\/password" is not valid: it is not a decimal number$/,
  })
})

void test('a schema of Zod checks and completes a value, and names the place of a fault', async (t) => {
  const schema = z.object({ db: z.object({ port: z.number() }), retries: z.number().default(3) })
  const format = values.json(schema)
  t.strictSame(read(format, '{"db":{"port":1}}'), { db: { port: 1 }, retries: 3 })
  t.throws(() => read(format, '{"db":{"port":"1"}}'), /"k" is not valid: db\.port: .*number/)
  t.throws(() => checkFormat(schema as never), /values\.json\(validator\)/, 'a schema is no format')
  t.throws(() => read(values.json(z.string().refine(async () => true)), '"a"'), /synchronous/)
})

void test("a type guard's answer does not become the value", async (t) => {
  t.throws(
    () =>
      read(
        values.json((json) => typeof json === 'object'),
        '{}',
      ),
    /returned true/,
  )
  t.throws(
    () =>
      read(
        values.json(() => {}),
        '{}',
      ),
    /returned undefined/,
  )
  t.equal(
    read(
      values.json((json) => json === true),
      'true',
    ),
    true,
  )
  const isFlag = (json: unknown) => typeof json === 'boolean'
  t.throws(() => read(values.json(isFlag), 'false'), /returned true/)
  t.throws(() => values.json('schema' as never), TypeError)
})

void test('JSON is read and written exactly, or not at all', async (t) => {
  const json = values.json()
  t.throws(() => read(json, '{"id":7312345678901234567}'), {
    code: 'invalidValue',
    message: /2\^53/,
  })
  const exact = { id: '7312345678901234567', large: 1e20, share: 0.1234567890123456, none: null }
  t.strictSame(read(json, encodeValue(json, 'k', { ...exact, absent: undefined })), exact)
  t.equal(read(json, encodeValue(json, 'k', new Date(0))), '1970-01-01T00:00:00.000Z')
  const lossy = [
    new Map([[1, 2]]),
    new Set([1]),
    NaN,
    Infinity,
    new Date(NaN),
    [undefined],
    bytes('a'),
  ]
  for (const value of lossy) {
    t.throws(() => encodeValue(json, 'k', { value }), {
      code: 'invalidValue',
      message: /cannot hold/,
    })
  }
})
