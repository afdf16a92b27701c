import { errorText } from '../../../base/index.ts'
import {
  chooseRanges,
  clashesOf,
  type HostSubnetInUse,
  type ClusterCidrRanges,
} from '../../layout/ranges.ts'
import { verdictsOf } from '../../../kube/health/finding.ts'
import type { HealthFinding } from '../../../base/health/finding.ts'

const { ok, warning, failure } = verdictsOf('addresses')

/** The ranges that `init` would take on this host, unless it would refuse. */
export function judgeNewRanges(
  given: Partial<ClusterCidrRanges>,
  host: readonly HostSubnetInUse[],
): { readonly finding: HealthFinding; readonly ranges?: ClusterCidrRanges } {
  try {
    const ranges = chooseRanges(given, host)
    return {
      ranges,
      finding: ok(
        `A new cluster would use ${ranges.pods} for pods and ${ranges.services} for Services.`,
      ),
    }
  } catch (error) {
    return {
      finding: failure(
        'RangeOverlaps',
        `Keelson cannot choose address ranges: ${errorText(error)}`,
      ),
    }
  }
}

/** A host may gain a route after it has joined, as from a VPN. `services` is empty if unknown. */
export function judgeRanges(
  ranges: ClusterCidrRanges,
  host: readonly HostSubnetInUse[],
): HealthFinding[] {
  const clashes = clashesOf(ranges, host)
  if (clashes.length === 0)
    return [ok("The cluster's address ranges do not overlap any network of this host.")]
  return clashes.map((clash) =>
    warning(
      'RangeOverlaps',
      `The cluster's ${clash}.`,
      "move the host's network to another address range",
    ),
  )
}
