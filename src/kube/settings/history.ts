import { STORE_DEFAULTS } from '../../store/settings/defaults.ts'
import { readDuration, want } from '../../base/settings/kinds.ts'
import { declare, grouped } from '../../base/settings/setting.ts'

/** A compaction could otherwise take the revision of a list between two of its pages. */
const KEPT_MS_MIN = 60_000

const period = declare({
  form: '<duration>',
  parse: (given) => (readDuration(given) >= KEPT_MS_MIN ? given : want('at least 1m')),
})

/** How far `keelson rewind` reaches in a cluster of `up`, `init` or `join`. */
export const HISTORY_SETTINGS = grouped('Kubernetes:', {
  'keep-history': period(
    STORE_DEFAULTS['auto-compaction-retention'].value,
    'how long to keep history for keelson rewind; ' +
      'the oldest history goes sooner if the store nears its quota',
  ),
})
