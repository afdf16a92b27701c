import { test } from 'tap'
import { givenBy } from '../../../src/base/settings/setting.ts'
import {
  assertKeysDecided,
  memberBackupSettings,
} from '../../../src/machines/process/member-flags.ts'

void test("a machine's own place of backups does not end the saving of the keys", async (t) => {
  const ofMachine = (...flags: readonly string[]) => {
    const member = { name: 'm1', ip: '192.0.2.1', peers: [], isLearner: false }
    return memberBackupSettings('/data', { ...member, given: givenBy(flags) }, {})
  }
  const bucket = '--backup-to=s3://shop'
  t.match(await ofMachine(bucket, '--backup-password-file=password'), { backupKeys: true })
  const declined = await ofMachine(bucket, '--backup-keys=false')
  t.notOk(declined.backupKeys)
  t.doesNotThrow(() => assertKeysDecided(declined))
  for (const place of [bucket, '--backup-to=/mnt/backups']) {
    const open = await ofMachine(place)
    t.notOk(open.backupKeys, 'they never leave the machine unencrypted by default')
    t.throws(() => assertKeysDecided(open), /backup-to needs backup-password-file/)
  }
})
