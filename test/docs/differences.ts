/** What is done in another way than in etcd, by what it is about. */
interface Differences {
  readonly methods: Readonly<Record<string, string>>
  readonly paths: Readonly<Record<string, string>>
  readonly commands: Readonly<Record<string, string>>
}

/** A sentence each; flags and feature gates have theirs in their own tables. */
export const DIFFERENCES: Differences = {
  methods: {
    '/etcdserverpb.Cluster/MemberAdd': 'a voter gets its vote once it has caught up',
    '/etcdserverpb.Maintenance/Defragment': 'nobody has to wait for it',
    '/etcdserverpb.Maintenance/Downgrade':
      'the cluster agrees on the version before; its members serve no less',
    '/etcdserverpb.Maintenance/Hash':
      'of all that is stored, so no etcd has the same: `HashKV` is what compares',
    '/etcdserverpb.Maintenance/HashKV': "etcd's number",
    '/etcdserverpb.Maintenance/Snapshot': "etcd's own file, made while writes go on",
  },
  paths: {
    '/debug/events': 'left out: what happens to connections is in the log at that level',
    '/debug/pprof/': "V8's profiles, for Chrome's tools; `go tool pprof` does not read them",
    '/debug/vars': 'of memory, what V8 tells',
  },
  commands: {
    'etcd grpc-proxy start': "left out: etcd's own can stand before a Keelson",
    'etcdctl every command': 'a flag may differ from its variable, which ends etcdctl',
    'etcdutl every command': 'without `--timeout`: no lock is waited for',
    'etcdutl migrate':
      'left out: data has one format. `keelson migrate` moves a running etcd instead',
    'etcdutl snapshot restore':
      'as etcd with `--bump-revision 0`; else it goes on a billion revisions above the last',
    'etcdutl snapshot status':
      'as etcd 3.7: total keys are those that exist, where 3.4 counts all that the file has',
  },
}
