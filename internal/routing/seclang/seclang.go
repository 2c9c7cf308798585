// Package seclang converts the directives of ModSecurity and Coraza that only enable and tune the OWASP Core Rule Set.
// Any other directive is an error. No text that it reads reaches the firewall.
package seclang

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	configv1 "aether.io/aether/api/config/v1"
)

// Differences describes how a converted firewall differs from its original.
const Differences = "the firewall inspects no responses, and passes the part of a body beyond 128 KiB or 1000 values without inspection; " +
	"it allows PUT, PATCH, DELETE and all JSON types, and reports to the access log"

// maxExcluded is the limit of excludedRules.
const maxExcluded = 256

var (
	// ignored matches the directives for logs and files, and those that Differences covers.
	ignored = regexp.MustCompile(`^sec(?:audit\w+|debuglog\w*|statusengine|(?:tmp|data)dir|pcrematchlimit\w*|responsebody\w+|requestbody\w*limit\w*)$`)
	// inertAction matches the actions that accompany a setting.
	inertAction = regexp.MustCompile(`^(?:id:\d+|phase:1|pass|nolog|t:none|(?:tag|ver):\S+)$`)
	paranoia    = regexp.MustCompile(`^setvar:tx\.blocking_paranoia_level=([1-4])$`)

	errFreeForm = errors.New("the firewall has no custom rules; it accepts only the Core Rule Set, SecRuleEngine, SecRuleRemoveById and a paranoia level")
)

// Config is the effect of the directives that were read. Set Mode to the engine's default first.
type Config struct {
	configv1.Firewall
	// CoreRules is true once the rule set is included.
	CoreRules bool
}

// Read applies directives, one per line. A backslash continues a line.
func (c *Config) Read(text string) error {
	var words []string
	for i, line := range strings.Split(text+"\n", "\n") {
		line, continued := strings.CutSuffix(strings.TrimSpace(line), `\`)
		if strings.HasPrefix(line, "#") {
			continue
		}
		words = append(words, strings.Fields(strings.NewReplacer(`"`, "", `'`, "").Replace(line))...)
		if continued || len(words) == 0 {
			continue
		}
		err := c.apply(strings.ToLower(words[0]), strings.Join(words[1:], " "))
		if err != nil {
			return fmt.Errorf("line %d: %.40q: %w", i+1, words[0], err)
		}
		words = nil
	}
	return nil
}

func (c *Config) apply(directive, argument string) error {
	switch whole := directive + " " + strings.ToLower(argument); {
	case whole == "secruleengine on":
		c.Mode = configv1.FirewallEnforce
	case whole == "secruleengine detectiononly":
		c.Mode = configv1.FirewallAudit
	case whole == "secruleengine off":
		c.Mode = configv1.FirewallDisabled
	case whole == "secrequestbodyaccess on":
		c.BodyLimitKiB = nil
	case whole == "secrequestbodyaccess off":
		c.BodyLimitKiB = new(int32(0))
	case directive == "include":
		return c.include(argument)
	case directive == "secruleremovebyid":
		return c.exclude(argument)
	case directive == "secaction":
		return c.act(argument)
	case directive == "secruleengine":
		return errors.New("the value must be On, Off or DetectionOnly")
	case !ignored.MatchString(directive):
		return errFreeForm
	case strings.Contains(" "+strings.ToLower(argument), " sec"): // ModSecurity reads several directives from one line.
		return errors.New("put each directive on its own line")
	}
	return nil
}

// include knows the files in the image of ingress-nginx, and those that Coraza's modules for Envoy embed.
func (c *Config) include(file string) error {
	switch file {
	case "/etc/nginx/modsecurity/modsecurity.conf", "@coraza.conf-recommended", "@coraza.conf", "@recommended.conf", "@recommended-conf":
		c.Mode = configv1.FirewallAudit
		c.BodyLimitKiB = nil
	case "@demo-conf":
		c.Mode = configv1.FirewallEnforce
		c.BodyLimitKiB = nil
	case "@crs-setup.conf.example", "@crs-setup.conf", "@crs-setup-conf", "@crs-setup-demo-conf":
	case "/etc/nginx/owasp-modsecurity-crs/nginx-modsecurity.conf":
		c.CoreRules = true
	case "@owasp_crs/*.conf", "@owasp_crs/REQUEST-*.conf": // Coraza removes only the rules that it has already read.
		c.CoreRules = true
		c.ExcludedRules = nil
	default:
		return fmt.Errorf("the content of %.100q is unknown", file)
	}
	return nil
}

func (c *Config) exclude(list string) error {
	for item := range strings.FieldsSeq(list) {
		from, to, isRange := strings.Cut(item, "-")
		first, firstErr := strconv.ParseInt(from, 10, 32)
		last, lastErr := strconv.ParseInt(to, 10, 32)
		if firstErr != nil || first < 1 || isRange && (lastErr != nil || last < first) {
			return fmt.Errorf("%.40q is not a rule ID or a range of IDs", item)
		}
		if len(c.ExcludedRules) == maxExcluded {
			return fmt.Errorf("at most %d IDs or ranges can be excluded", maxExcluded)
		}
		c.ExcludedRules = append(c.ExcludedRules, configv1.FirewallRules{ID: int32(first), Through: int32(last)})
	}
	return nil
}

// act accepts a SecAction that sets the paranoia level, or allows exactly the methods that the firewall allows.
func (c *Config) act(actions string) error {
	for action := range strings.SplitSeq(actions, ",") {
		action = strings.TrimSpace(action)
		methods, setsMethods := strings.CutPrefix(action, "setvar:tx.allowed_methods=")
		switch level := paranoia.FindStringSubmatch(action); {
		case level != nil && c.CoreRules:
			return errors.New("the paranoia level must be set before the rule set is included")
		case level != nil:
			c.ParanoiaLevel = new(int32(level[1][0] - '0'))
		case setsMethods && strings.Join(slices.Sorted(strings.FieldsSeq(methods)), " ") == "DELETE GET HEAD OPTIONS PATCH POST PUT":
		case !inertAction.MatchString(action):
			return errFreeForm
		}
	}
	return nil
}
