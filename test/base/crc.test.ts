import { test } from 'tap'
import { createFold } from '../../src/base/crc-fold.ts'
import { crc32c } from '../../src/base/index.ts'
import { noise } from '../store/member/disk/fixture.ts'

/** The definition, one bit at a time. */
function bitwise(bytes: Uint8Array, before: number): number {
  let sum = ~before
  for (const byte of bytes) {
    sum ^= byte
    for (let bit = 0; bit < 8; bit++) sum = (sum >>> 1) ^ ((sum & 1) * 0x82f63b78)
  }
  return ~sum >>> 0
}

test('CRC-32C equals its definition at every length and alignment', (t) => {
  t.ok(createFold(), 'this engine folds long input')
  t.equal(crc32c(new Uint8Array(32)), 0x8a9136aa, 'RFC 3720, B.4')
  const source = noise(200_000, 1)
  const wrong: number[] = []
  for (const from of [0, 1010, 5000, 12_270, 49_130, 50_160, 61_420, 147_440]) {
    for (let length = from; length < from + 40; length++) {
      const bytes = source.subarray(length % 7).subarray(0, length)
      const before = Math.imul(length, 0x9e3779b1) >>> 0
      if (crc32c(bytes, before) !== bitwise(bytes, before)) wrong.push(length)
    }
  }
  t.strictSame(wrong, [])
  t.end()
})
