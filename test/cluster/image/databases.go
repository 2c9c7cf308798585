package image

// Redis returns Debian's Redis with redis-cli, redis-benchmark and a shell. The server listens on port 6379,
// needs no password and stores nothing on disk.
func Redis() Debian {
	return Debian{
		Image: Image{
			Name: "aether.test/redis:2", User: "65532:65532",
			Entrypoint: []string{"/usr/bin/redis-server", "--protected-mode", "no", "--save", ""},
		},
		Packages: []string{"redis-server", "redis-tools"},
		Programs: []string{"/bin/sh", "/usr/bin/redis-server", "/usr/bin/redis-cli", "/usr/bin/redis-benchmark"},
	}
}

const startPostgreSQL = `initdb --auth=trust --encoding=UTF8 --no-locale --no-sync &&
echo 'host all all all trust' >>"$PGDATA/pg_hba.conf" &&
exec postgres -c 'listen_addresses=*' -c unix_socket_directories=/tmp -c jit=off -c fsync=off`

// PostgreSQL returns Debian's PostgreSQL with psql, pg_isready and pgbench. The server creates a database
// in /tmp, listens on port 5432 and accepts the user postgres without a password.
func PostgreSQL() Debian {
	const bin = "/usr/lib/postgresql/*/bin/"
	return Debian{
		Image: Image{
			Name: "aether.test/postgresql:1", User: "65532:65532", Env: []string{"PGDATA=/tmp/data"},
			Entrypoint: []string{"/bin/sh", "-c", startPostgreSQL},
			// The programs look up the name of their user.
			Data: map[string][]byte{"/etc/passwd": []byte("postgres:x:65532:65532::/tmp:/bin/sh\n")},
		},
		Packages: []string{"postgresql"},
		Programs: []string{"/bin/sh", "/usr/bin/locale", bin + "postgres", bin + "initdb", bin + "psql", bin + "pg_isready", bin + "pgbench"},
		Dirs:     []string{"/usr/share/postgresql", "/usr/share/zoneinfo/Etc", "/usr/lib/postgresql/*/lib/*.so"},
	}
}
