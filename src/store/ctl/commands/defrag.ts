import { durationText } from '../../../base/index.ts'
import { method } from '../../../proto/index.ts'
import { CLUSTER, clusterEndpoints } from '../cluster-endpoints.ts'
import { command } from '../command.ts'
import { CtlError } from '../ctl-error.ts'
import { text } from '../args/flags.ts'

const defragmentMethod = method('etcdserverpb.Maintenance', 'Defragment')

/** `defrag`: releases free disk space, one member at a time. */
export const defragCommand = command('defrag', {
  about: 'Defragments the storage of the etcd members with given endpoints',
  flags: {
    ...CLUSTER,
    dataDir: text('defragment the data directory of a stopped member instead of endpoints'),
  },
  run: async ({ flags, ctl }) => {
    const { clock } = ctl.deps
    if (flags.dataDir !== '') {
      const { defragmentData } = await import('../../snapshot/index.ts')
      await defragmentData(flags.dataDir)
      return ctl.say(`finished defragmenting directory ${flags.dataDir}`)
    }
    const failures: CtlError[] = []
    for (const endpoint of await clusterEndpoints(ctl, flags.cluster)) {
      const begin = clock.now()
      const took = (): string => durationText(clock.now() - begin)
      try {
        await ctl.call(defragmentMethod, {}, { endpoint })
        await ctl.say(`Finished defragmenting etcd member[${endpoint}]. took ${took()}`)
      } catch (error) {
        if (!(error instanceof CtlError)) throw error
        failures.push(error)
        const failure = `Failed to defragment etcd member[${endpoint}]. took ${took()}. `
        ctl.io.warn(`${failure}(${error.message})\n`)
      }
    }
    if (failures.length > 0) {
      throw new CtlError('failed', '', { cause: new AggregateError(failures) })
    }
  },
})
