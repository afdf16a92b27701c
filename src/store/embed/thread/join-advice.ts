import { errorText } from '../../../base/index.ts'
import { DataDirError } from '../../member/index.ts'
import { InitialClusterError } from '../../state/membership/index.ts'

const WITHOUT_QUORUM =
  'If the other copies have no majority, stop them, and run keelson recover --apply on the ' +
  'directory of one'

/**
 * The text under which the program gets an error of the member. The member's own advice names
 * commands that need a client port, which an embedded cluster may not have.
 */
export function embedTextOf(error: unknown, peerUrls: readonly string[]): string {
  const text = errorText(error)
  const [cause] = text.split(/: |\. /)
  const add = `store.membership.add(${JSON.stringify(peerUrls)})`
  const replace =
    `on a running copy, call store.membership.remove with the id that store.members() lists for ` +
    `${peerUrls.join()}, and then ${add}`
  if (error instanceof DataDirError && error.code === 'otherStore') {
    return `${cause}. To keep the other store: ${replace}; move this directory away, and start again`
  }
  if (!(error instanceof InitialClusterError)) return text
  const advice: Partial<Record<InitialClusterError['code'], string>> = {
    startedBefore: `Put its directory back, or ${replace}, and start again. ${WITHOUT_QUORUM}`,
    notAdded: `On a running copy, call ${add}, and start again`,
    otherCluster: `Give all copies the same cluster, or call ${add} there and start with join`,
  }
  return error.code in advice ? `${cause}. ${advice[error.code]}` : text
}
