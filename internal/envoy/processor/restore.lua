-- Restores the method that was authorized. With CONTINUE_AND_REPLACE, Envoy exempts it from the mutation rules.
function envoy_on_request(handle)
  handle:headers():replace(":method", handle:streamInfo():dynamicMetadata():get("aether.processor").method)
end
