import { command } from '../command.ts'
import { onlyArgument } from '../ctl-error.ts'
import { int } from '../args/flags.ts'

/** `hashkv`, as in etcdutl: computes from a file the hash that `endpoint hashkv` reports. */
export const hashKvCommand = command('hashkv', {
  usage: '<filename>',
  about: 'Prints the KV history hash of a given file',
  flags: { rev: int('maximum revision to hash (default: latest revision)') },
  run: async ({ args, ctl, flags }) => {
    const path = onlyArgument(args, 'hashkv requires exactly one argument')
    const { SnapshotFileReader, backupHash, EtcdDatabase } = await import('../../snapshot/index.ts')
    const file = await SnapshotFileReader.open(path)
    try {
      const { hash, revision, compactRevision } = backupHash(new EtcdDatabase(file), flags.rev)
      const row = [hash, revision, compactRevision].map(String)
      await ctl.show({
        simple: () => [row.join(', ')],
        table: () => ({ head: ['hash', 'hash revision', 'compact revision'], rows: [row] }),
        json: () => ({ hash, hashRevision: revision, compactRevision }),
        fields: () => [
          `"Hash" : ${hash}`,
          `"Hash revision" : ${revision}`,
          `"Compact revision" : ${compactRevision}`,
        ],
      })
    } finally {
      await file.close()
    }
  },
})
