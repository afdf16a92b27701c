import { Command } from 'commander'
import { printable, UsageError } from '../../base/index.ts'
import type { RevocationTarget } from '../../machines/certificates/revoke.ts'
import type { CertificateRotateFlags } from '../../machines/certificates/rotate.ts'
import { ownCluster } from '../../machines/find-cluster/index.ts'
import type { MachineCommandTarget } from '../../machines/find-cluster/machine.ts'
import { changesOwnCluster, withMachineTarget } from '../flags/cluster.ts'
import { withClusterDir } from '../flags/machine-dir.ts'
import { duration } from '../flags/read-argument.ts'
import { show, type OutputFormatFlag } from '../printer.ts'

// What reaches the cluster is imported late, because every command loads this file.

const DAY_MS = 86_400_000

const EARLIER_ADMINS = `warning: each start writes admin.kubeconfig with a new certificate, so copies
from other starts still work. To revoke them all: keelson certificate revoke --user admin`

const TO_RENEW = `The old keys still work. Before you drop them, renew these yourself:
  - copies of admin.kubeconfig, and the files of keelson kubeconfig
  - copies of service account tokens, and certificates from signing requests
  - pods that read ca.crt only at their start, as most do: kubectl rollout restart
  - join commands: keelson token create
Wait two minutes for pods to read their new tokens. Then run: keelson certificate rotate --finish`

/** `keelson certificate`: the certificates and keys of a cluster. */
export function certificateCommand(): Command {
  const list = withClusterDir(new Command('list'))
    .description("list this machine's certificates, and when they expire")
    .action((_: object, command: Command) => listCertificates(command.optsWithGlobals()))
  const revoke = withMachineTarget(new Command('revoke'), { writes: true })
    .description('revoke one certificate, or all certificates of a user')
    .argument('[file]', 'a certificate or a kubeconfig')
    .option('--user <name>', 'revoke all certificates issued to this user so far')
    .option('--force', "accept a --user that looks like a misspelling of another user's name")
    .action((file: string | undefined, _: object, command: Command) => {
      return revokeCertificate(file, command.optsWithGlobals())
    })
  const revocations = withMachineTarget(new Command('revocations'))
    .description('list revoked certificates, users and machines')
    .action((_: object, command: Command) => listRevocations(command.optsWithGlobals()))
  const rotate = changesOwnCluster(new Command('rotate'))
    .description("replace the cluster's CAs and token signing keys; run this on a member")
    .option('--finish', 'finish an earlier rotation, so that the old keys stop working')
    .option('--timeout <duration>', 'how long each phase may take (default: 2m)', duration)
    .option('--without <nodes...>', 'do not wait for these nodes, which then lose their access')
    .action((_: object, command: Command) => rotateKeys(command.optsWithGlobals()))
  return new Command('certificate')
    .description('list, revoke and rotate the certificates of a cluster')
    .addCommand(list)
    .addCommand(revoke)
    .addCommand(revocations)
    .addCommand(rotate)
}

async function listCertificates(
  flags: { readonly dataDir?: string } & OutputFormatFlag,
): Promise<void> {
  const { listCertificates: list } = await import('../../machines/certificates/files.ts')
  const json = await list(flags.dataDir ?? (await ownCluster()).dir)
  const rows = json.certificates.map(({ file, subject, issuer, expires }) => {
    const days = Math.floor((Date.parse(expires) - Date.now()) / DAY_MS)
    return [file, subject, issuer, expires, days < 0 ? 'expired' : `${days}d`].map(printable)
  })
  await show({ json, head: ['file', 'subject', 'issuer', 'expires', 'left'], rows }, flags.output)
  if (json.rotation === null) return
  const rest = json.rotation === 'renew' ? ', or with --finish if that has succeeded' : ''
  console.error(`a rotation is not finished; run keelson certificate rotate on a member${rest}`)
}

async function revokeCertificate(
  file: string | undefined,
  flags: MachineCommandTarget &
    OutputFormatFlag & { readonly user?: string; readonly force?: boolean },
): Promise<void> {
  const { user, force } = flags
  const what: RevocationTarget | undefined = file ? { file } : user ? { user, force } : undefined
  if (what === undefined || (file && user))
    throw new UsageError('pass either a file or --user, to say which certificates to revoke')
  const { revoke } = await import('../../machines/certificates/revoke.ts')
  const json = await revoke(what, flags, (text) => console.error(`warning: ${printable(text)}`))
  if ('serial' in json && json.name === 'admin') console.error(EARLIER_ADMINS)
  const which = 'serial' in json ? `the certificate ${json.serial}` : 'all present certificates'
  const done = `revoked ${which} of ${printable(json.name)}`
  await show({ json, head: ['done'], rows: [[done]] }, flags.output)
}

async function listRevocations(flags: MachineCommandTarget & OutputFormatFlag): Promise<void> {
  const { listRevocations: list } = await import('../../machines/certificates/revoke.ts')
  const revocations = await list(flags)
  const rows = revocations.map((one) => {
    return [one.kind, one.name, one.time, 'serial' in one ? one.serial : 'all'].map(printable)
  })
  const head = ['kind', 'name', 'revoked', 'serial']
  await show(
    { json: { revocations }, head, rows, ifEmpty: 'nothing has been revoked' },
    flags.output,
  )
}

async function rotateKeys(flags: CertificateRotateFlags & OutputFormatFlag): Promise<void> {
  const { rotate } = await import('../../machines/certificates/rotate.ts')
  const json = await rotate(flags, (progress) => {
    console.error(progress.split('\n').map(printable).join('\n'))
  })
  for (const name of json.immutableSecrets) {
    console.error(
      `warning: the Secret ${name} is immutable, so delete and recreate it to get a new token`,
    )
  }
  const afterFinish = 'Earlier backups hold the old keys, so take a new backup.'
  console.error(json.finished ? afterFinish : TO_RENEW)
  const done = json.finished ? 'the old keys no longer work' : 'the cluster uses the new keys'
  await show({ json, head: ['done'], rows: [[done]] }, flags.output)
}
