package gatewayfields

import (
	"cmp"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/httprule"
)

// routeSpec has the fields that replace sessionName and cookieConfig in v1.7.
type routeSpec struct {
	Rules []struct {
		Session struct {
			Cookie *struct {
				gatewayv1.CookieConfig
				Name string `json:"name"`
				Path string `json:"path"`
			} `json:"cookie"`
			Header *struct {
				Name string `json:"name"`
			} `json:"header"`
		} `json:"sessionPersistence"`
	} `json:"rules"`
}

// ReadSessions adds the session fields of v1.7 to an object that was decoded from data. It parses data only for
// a route with sessions.
func ReadSessions(data []byte, into object.Object) error {
	sessions := sessionsOf(into)
	if len(sessions) == 0 {
		return nil
	}
	other, err := specOf[routeSpec](data)
	if err != nil {
		return err
	}
	for i, rule := range other.Rules {
		switch s, cookie := sessions[i], rule.Session.Cookie; {
		case s == nil:
		case cookie != nil:
			s.SessionName = new(cookie.Name + httprule.CookiePathSeparator + cmp.Or(cookie.Path, "/"))
			s.CookieConfig = &cookie.CookieConfig
		case rule.Session.Header != nil:
			s.SessionName = &rule.Session.Header.Name
		}
	}
	return nil
}

// sessionsOf returns the sessions of a route by the index of their rule.
func sessionsOf(o object.Object) map[int]*gatewayv1.SessionPersistence {
	sessions := map[int]*gatewayv1.SessionPersistence{}
	add := func(i int, s *gatewayv1.SessionPersistence) {
		if s != nil {
			sessions[i] = s
		}
	}
	switch route := o.(type) {
	case *gatewayv1.HTTPRoute:
		for i, rule := range route.Spec.Rules {
			add(i, rule.SessionPersistence)
		}
	case *gatewayv1.GRPCRoute:
		for i, rule := range route.Spec.Rules {
			add(i, rule.SessionPersistence)
		}
	}
	return sessions
}
