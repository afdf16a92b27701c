// The disk of a machine in namespaces: ext4 in a file, which can lose what was not synced.
import { truncate, writeFile } from 'node:fs/promises'
import { quote } from '../../../base/index.ts'
import { runProgram } from '../../../os/index.ts'

/**
 * EXT4_IOC_SHUTDOWN with the flag NOLOGFLUSH, in Perl because Node cannot make an ioctl. The call
 * would take any file system down, the host's too. So the script first follows the open descriptor
 * to its device, and the device to its backing file, which must be the given one.
 */
const SHUT_DOWN = String.raw`use strict;
my ($dir, $disk) = @ARGV;
sub refuse { die "refusing to shut down the file system of $dir: $_[0]\n" }
open(my $target, "<", $dir) or refuse("cannot open it: $!");
my ($device) = stat($target) or refuse("cannot find its device: $!");
my $major = ($device >> 8) & 0xfff;
my $minor = ($device & 0xff) | (($device >> 12) & 0xfff00);
open(my $loop, "<", "/sys/dev/block/$major:$minor/loop/backing_file")
  or refuse("it is not on a loop device");
chomp(my $backing = <$loop>);
my @found = stat($backing) or refuse("cannot find $backing: $!");
my @wanted = stat($disk) or refuse("cannot find $disk: $!");
"@found[0, 1]" eq "@wanted[0, 1]" or refuse("it is on $backing, not on $disk");
my $flags = pack("L", 2);
ioctl($target, 0x8004587D, $flags) or die "cannot shut down the file system of $dir: $!\n";`

/** Makes an empty disk. The file is sparse, so it takes only the room that gets used. */
export async function makeDisk(disk: string, bytes: number): Promise<void> {
  await writeFile(disk, '')
  await truncate(disk, bytes)
  await runProgram(['mkfs.ext4', '-q', '-m0', '-Elazy_journal_init', disk])
}

/**
 * Shell text that mounts a disk. It waits for the kernel to release the last boot's file system,
 * which the mount would otherwise share.
 */
export function mountDiskScript(disk: string, dir: string): string {
  return `tries=2400
while [ -n "$(losetup --associated ${quote(disk)})" ]; do
  [ $((tries -= 1)) -gt 0 ] || { echo ${quote(disk)} is still mounted >&2; exit 1; }
  sleep 0.05
done
mount -o loop ${quote(disk, dir)}`
}

/**
 * The command line after which the file system of `dir` has lost what was not synced, and takes no
 * more writes. It fails and changes nothing unless `dir` is on `disk`.
 */
export function dropUnsyncedCommand(dir: string, disk: string): readonly string[] {
  return ['perl', '-e', SHUT_DOWN, dir, disk]
}
