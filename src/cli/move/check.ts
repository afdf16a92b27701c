import { UsageError } from '../../base/index.ts'
import { verdictsOf } from '../../kube/health/finding.ts'
import { checkServerSettings } from '../../machines/member/check-settings.ts'
import { dataDirOf } from '../../store/settings/options/member-options.ts'
import { checkMove } from '../../store/move/check.ts'
import { showFindings } from '../findings.ts'
import { parseServerFlags } from '../flags/parse-server-flags.ts'
import type { OutputFormatFlag } from '../printer.ts'
import { EtcdMoveSocketClient } from './etcd-move-socket-client.ts'

/** `keelson move check`. */
export async function runCheck(args: readonly string[], output: OutputFormatFlag): Promise<void> {
  const setup = await parseServerFlags(args, process.env)
  if (setup.type === 'refused') throw new UsageError(`${setup.message} (see keelson server --help)`)
  if (setup.type !== 'run' || setup.flags.moveFrom.length === 0) {
    throw new UsageError("give the flags of keelson server, with etcd's client URLs in --move-from")
  }
  await checkServerSettings(setup.flags)
  const status = await new EtcdMoveSocketClient(dataDirOf(setup.flags))
    .status()
    .catch(() => undefined)
  // A member that runs already holds its own ports, and the room of its copy.
  const following = status && { copiedBytes: Infinity, heldUrls: setup.flags.listenClientUrls }
  const findings = await checkMove(setup, following, new AbortController().signal)
  // The flags may be right, while the copy can never take over.
  const difference = status?.record?.difference
  const ofCopy =
    difference === undefined
      ? []
      : [
          verdictsOf('data').failure(
            'CopyDiffers',
            `The copy does not match etcd: ${difference}.`,
            'stop Keelson on all hosts before you empty the directories',
          ),
        ]
  await showFindings({ findings: [...findings, ...ofCopy] }, output)
}
