import { test } from 'tap'
import { locationOf, planBackups } from '../../../src/store/backup/jobs/backup-plan.ts'
import { BACKUP_SETTINGS } from '../../../src/store/settings/backups.ts'
import { argumentsOf, givenBy, readSettings } from '../../../src/base/settings/setting.ts'

const settingsOf = (...flags: readonly string[]) => readSettings(BACKUP_SETTINGS, givenBy(flags))

void test('a place that can only be a mistake is refused, and never becomes a folder', async (t) => {
  const mistakes = [
    '"s3://shop/store"',
    "'/mnt/backups'",
    '“/mnt/backups”',
    ' s3://shop/store',
    's3://shop/store\r',
    '\ufeff/mnt/backups',
    '/mnt/backups # on the NAS',
    's3:shop/store',
    's3:http://127.0.0.1:9000/shop',
    's3//shop',
    'S3://shop',
    's3://shop/store?endpoint=127.0.0.1:9000',
    'shop.s3.amazonaws.com/store',
    'root@nas.example:/backups',
    '~/backups',
    '$HOME/backups',
    '/mnt/${NAME}',
    '--backup-keep',
  ]
  for (const place of mistakes) {
    const passedOn = argumentsOf(BACKUP_SETTINGS, { 'backup-to': [place] })
    await t.rejects(planBackups(settingsOf(...passedOn), false), /must be a folder or s3:/, place)
  }
  const places = ['backups', './~/backups', '/mnt/my backups', 'at-03:00.db', "s3://shop/a b/é'"]
  for (const place of places) t.doesNotThrow(() => locationOf(place, settingsOf()), place)
})

void test('a password cannot be told to leave the snapshots unencrypted', async (t) => {
  const flags = ['--backup-to=backups', '--backup-password-file=password', '--backup-encrypt=false']
  await t.rejects(planBackups(settingsOf(...flags), false), /encrypts the snapshots too/)
})
