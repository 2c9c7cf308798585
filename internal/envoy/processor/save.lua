-- Runs on the client's side of a processor.
local state = "aether.processor"

function envoy_on_request(handle)
  handle:streamInfo():dynamicMetadata():set(state, "method", handle:headers():get(":method"))
end

-- Envoy sends the body that a processor adds to a response which cannot have one. A load balancer in front would take
-- that body for the response to another client's request.
function envoy_on_response(handle)
  local saved = handle:streamInfo():dynamicMetadata():get(state)
  local status = handle:headers():get(":status")
  handle:headers():remove(":method")
  if saved and (saved.method == "HEAD" or status == "204" or status == "304") then
    for chunk in handle:bodyChunks() do
      chunk:setBytes("")
    end
  end
end
