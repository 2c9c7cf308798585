package image

// Prometheus returns Debian's Prometheus, which has no Kubernetes discovery, and a shell.
func Prometheus() Debian {
	return Debian{
		Image:    Image{Name: "aether.test/prometheus:1", User: "65532:65532", Entrypoint: []string{"/usr/bin/prometheus"}},
		Packages: []string{"prometheus"},
		Programs: []string{"/bin/sh", "/usr/bin/prometheus"},
	}
}

const startSSH = `umask 077 && echo "$SSH_KEY" >/tmp/key && ssh-keygen -y -f /tmp/key >/tmp/authorized &&
/usr/sbin/sshd -D -e -f /dev/null -h /tmp/key -o AuthorizedKeysFile=/tmp/authorized -o StrictModes=no -o PidFile=none -o LogLevel=ERROR &
`

// PostgreSQLWithSSH is like [PostgreSQL], but also has ssh and runs its server on port 22. The private key in the
// variable SSH_KEY is both the host's key and that of the user postgres.
func PostgreSQLWithSSH() Debian {
	d := PostgreSQL()
	d.Image.Name = "aether.test/postgresql-ssh:1"
	d.Image.Entrypoint = []string{"/bin/sh", "-c", startSSH + startPostgreSQL}
	d.Packages = append(d.Packages, "openssh-client", "openssh-server")
	d.Programs = append(d.Programs, "/usr/bin/env", "/bin/sleep", "/usr/bin/ssh", "/usr/bin/ssh-keygen", "/usr/sbin/sshd")
	return d
}
