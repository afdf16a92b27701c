import { test } from 'tap'
import { latin1ToBytes, writeLatin1 } from '../../src/base/bytes.ts'

void test('latin1 text is written alike into small and large arrays', async (t) => {
  for (const length of [0, 1, 62, 63, 64, 65, 256]) {
    const bytes = Uint8Array.from({ length }, (_, at) => 255 - at)
    const text = String.fromCharCode(...bytes)
    t.strictSame(latin1ToBytes(text), bytes)
    const framed = new Uint8Array(length + 2).fill(7)
    writeLatin1(framed, 1, text)
    t.strictSame([...framed], [7, ...bytes, 7])
  }
})
