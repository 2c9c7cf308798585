package envoygateway

import (
	"strings"
	"testing"
)

func TestProcessors(t *testing.T) {
	const headers = toApp + ", processingMode: {request: {}}"
	own := func(fields string) string {
		return manifest("EnvoyExtensionPolicy", "shop/e", onRoute+fields)
	}
	mode := func(fields string) string { return own("extProc: [{" + toApp + ", processingMode: {" + fields + "}}]") }
	inherited := manifest("EnvoyExtensionPolicy", "infra/all", onGateway+"extProc: [{"+headers+"}]")
	for name, c := range map[string]struct{ input, want, absent string }{
		"bodies":          {mode("request: {body: Buffered}, response: {body: Streamed}"), "request:BufferedBody,response:StreamedBody,timeoutMilliseconds:200", "error: "},
		"a stream":        {mode("request: {body: Streamed}"), "allowStreamedProcessing:true", "error: "},
		"no stream":       {mode("request: {body: Buffered}"), "request:BufferedBody", "allowStreamedProcessing"},
		"no mode":         {mode(""), "disabled:true", "error: "},
		"an exemption":    {inherited + own(""), "disabled:true", "error: "},
		"a merge":         {inherited + own("mergeType: JSONMerge"), "request:Headers", "disabled:true"},
		"an observer":     {own("extProc: [{shadowMode: true, " + headers + "}]"), "error: ", denial},
		"two processors":  {own("extProc: [{" + headers + "}, {" + headers + "}]"), denial, "processor:{"},
		"a script too":    {own("lua: [{}], extProc: [{" + headers + "}]"), denial, "processor:{"},
		"full duplex":     {mode("request: {body: FullDuplexStreamed}"), denial, "processor:{"},
		"a mode override": {mode("request: {}, allowModeOverride: true"), denial, "processor:{"},
		"attributes":      {mode("request: {attributes: [source.address]}"), denial, "processor:{"},
	} {
		got := convert(t, shop+c.input)
		if !strings.Contains(got, c.want) || strings.Contains(got, c.absent) {
			t.Errorf("%s: want %q and no %q in:\n%s", name, c.want, c.absent, got)
		}
	}
}
