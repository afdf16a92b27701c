/**
 * backup/adopt: starts a member on a data directory that etcd or `etcdutl snapshot restore` wrote.
 *
 * It imports `member/snap/db`, replays the WAL entries that the database lacks, and writes
 * Keelson's files next to etcd's. Invariants: etcd's files are only read; the member's identity
 * file is written last, so an interrupted adoption starts over; a directory that may lack
 * acknowledged writes is refused, and so is one that etcd has used since the adoption.
 */
export { adoptEtcdData } from './adopt-etcd-data.ts'
export { AdoptionError } from './errors.ts'
