import type { StoreConnector } from '../../../machines/backups/over-client.ts'
import { realClock, realRandom } from '../../../os/index.ts'
import { processIo, withCtlClient } from '../../../store/ctl/index.ts'

/** Reaches the store that etcdctl's variables name, such as one of `keelson server`. */
export function endpointConnector(): StoreConnector | undefined {
  if (!process.env['ETCDCTL_ENDPOINTS']) return undefined
  return (use) => withCtlClient(processIo(), { clock: realClock, random: realRandom() }, use)
}
