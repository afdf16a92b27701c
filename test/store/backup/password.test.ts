import { test } from 'tap'
import { CHAIN_KEY_MARK, encrypt, fitsPassword } from '../../../src/store/backup/archive/index.ts'
import { isTextPassword, passwordBytes, passwordIn } from '../../../src/base/index.ts'

const hex = (text: string): Buffer => Buffer.from(text, 'hex')

void test('a password file of text gives the same password however it was saved', async (t) => {
  const files = [
    Buffer.from('pässword'),
    Buffer.from('\ufeff pässword \r\nanother line\n'),
    Buffer.concat([Buffer.from('pässword\n'), hex('efe0f0')]),
    Buffer.from('\ufeffpässword\r\n', 'utf16le'),
    Buffer.from('\ufeffpässword\n', 'utf16le').swap16(),
  ]
  for (const file of files) {
    t.equal(Buffer.from(passwordBytes(passwordIn(file))).toString(), 'pässword')
  }
  t.equal(passwordIn(Buffer.from('\ufeff\r\n', 'utf16le')), '')
})

void test('each byte counts in a password that is not text', async (t) => {
  const password = passwordIn(hex('efe0f00a9c0a'))
  t.notOk(isTextPassword(password))
  t.same(Buffer.from(passwordBytes(password)), hex('efe0f00a9c'))
  const file = await encrypt(CHAIN_KEY_MARK, password)
  t.equal(await fitsPassword(file, password), true)
  t.equal(await fitsPassword(file, passwordIn(hex('f1e5ea0a9c0a'))), false)
  const ofRelease = await encrypt(CHAIN_KEY_MARK, hex('efe0f0').toString())
  t.equal(await fitsPassword(ofRelease, password), true, 'a file of Keelson 0.6 still opens')
})
