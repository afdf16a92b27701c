import type { ConsoleView } from '../shell/view.ts'
import { KeysView } from './keys/keys-view.tsx'
import { LeasesView } from './leases/leases-view.tsx'
import { LoadView } from './load/load-view.tsx'
import { MembersView } from './members/members-view.tsx'
import { STORE_TIMELINE } from './past/store-timeline.ts'

/** The views of this folder, in the order of the sidebar. */
export const STORE_VIEWS: readonly ConsoleView[] = [
  { path: 'members', title: 'Members', half: 'store', icon: 'member', Content: MembersView },
  {
    path: 'keys',
    title: 'Keys',
    half: 'store',
    icon: 'key',
    timeline: STORE_TIMELINE,
    Content: KeysView,
  },
  { path: 'leases', title: 'Leases', half: 'store', icon: 'clock', Content: LeasesView },
  { path: 'load', title: 'Load', half: 'store', icon: 'load', Content: LoadView },
]
