# Prints each key's servers under Dalli: the owner, then the one that it fails over to. The
# arguments are the number of servers to print, then the nodes as host:port=weight.
require 'dalli'

count = Integer(ARGV.shift)
ring = Dalli::Client.new(ARGV.map { |node| node.tr('=', ':') }).send(:ring)
down = []
ring.servers.each { |server| server.define_singleton_method(:alive?) { !down.include?(name) } }
$stdin.each_line(chomp: true) do |key|
  down.clear
  count.times { down << ring.server_for_key(key).name }
  puts down.join(' ')
end
