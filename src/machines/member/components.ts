import type { Log } from '../../base/index.ts'
import { close, type LiveValue } from '../../os/supervisor/index.ts'
import type { FurtherComponents } from '../../store/process/components.ts'
import { dataDirOf } from '../../store/settings/options/member-options.ts'
import type { CheckedServerSettings } from './check-settings.ts'
import { keysDirOf } from './settings.ts'
import type { Member } from '../../store/member/index.ts'

/** A member, as its companion sees it. `resign` hands the lead over, if it has that. */
export type MemberCompanionHost = Member & { resign(): Promise<void> }

/** Code of the caller that runs while the member serves. It is closed before leadership moves. */
export type MemberCompanion = (member: MemberCompanionHost, log: Log) => { close(): Promise<void> }

/** The control plane and the console of a member. Their code is imported only if a flag asks. */
export function clusterComponents(
  settings: LiveValue<CheckedServerSettings>,
  companion?: MemberCompanion,
): FurtherComponents {
  return async (supervisor, { member, api, log }) => {
    const { flags } = settings.value
    const keysDir = keysDirOf(flags)
    if (flags.listenObjectUrls.length > 0) {
      const { ownControlPlane } =
        await import('../../kube/control-plane/process/own-control-plane.ts')
      const { id } = member.identity
      const view = {
        isLeader: () => member.leader() === id,
        onLeaderChange: (listener: () => void) => member.onLeaderChange(listener),
        peers: () => member.peers(),
      }
      await supervisor.start(ownControlPlane(settings, { id, keysDir, ...api, ...view }, log))
    }
    if (companion !== undefined) {
      const start = () => companion(member, log)
      await supervisor.start({ name: "the member's companion", start, stop: close })
    }
    if (flags.listenConsoleUrls.length > 0) {
      const { ownConsole } = await import('../../console/process/member-console.ts')
      await supervisor.start(ownConsole(flags, { dataDir: dataDirOf(flags), keysDir }, log))
    }
  }
}
